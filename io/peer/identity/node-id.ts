// The syntax of a node id: 20 bytes in base64url (see core/gossip/members/descriptor.ts).
// This is a separate file so that parsing a command line does not load the cryptography.

export const NODE_ID: RegExp = /^[A-Za-z0-9_-]{27}$/;
