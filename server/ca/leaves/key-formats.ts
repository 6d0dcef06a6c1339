// The choices of `cert create`. They are in their own file so that the CLI can list them without
// loading the key code.

import type { KeyType } from '../../../io/pki/x509/key-type.ts';

/** Many appliances accept nothing else. */
export const DEFAULT_KEY_TYPE: KeyType = 'rsa:2048';

export const KEY_FORMATS = ['pem', 'pkcs12', 'pkcs12-legacy'] as const;
export type KeyFormat = (typeof KEY_FORMATS)[number];
