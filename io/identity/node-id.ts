// How the id of a node is written: 20 bytes in base64url (core/gossip/descriptor.ts says of what).
// By itself, so that a command line is read without the cryptography of descriptors.

export const NODE_ID: RegExp = /^[A-Za-z0-9_-]{27}$/;
