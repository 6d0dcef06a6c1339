// The types of key that a CA can generate and sign with, as settings and flags name them.

export const KEY_TYPES = [
  'ec:P-256',
  'ec:P-384',
  'ec:P-521',
  'rsa:2048',
  'rsa:3072',
  'rsa:4096',
  'ed25519',
  'ml-dsa-44',
  'ml-dsa-65',
  'ml-dsa-87',
] as const;
export type KeyType = (typeof KEY_TYPES)[number];
