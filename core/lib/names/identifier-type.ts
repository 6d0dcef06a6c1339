// The types of identifier that a certificate can hold. identifier.ts parses them.

export const DEVICE_TYPES = ['permanent-identifier', 'hardware-module'] as const;
export type DeviceType = (typeof DEVICE_TYPES)[number];

export type IdentifierType = 'dns' | 'ip' | 'email' | DeviceType;

/**
 * A canonical name: lower-case A-labels, possibly with a leading `*.`, an RFC 5952 address, a mail
 * address, or what a device is called.
 */
export type Identifier = {
  readonly type: IdentifierType;
  readonly value: string;
};

export type IdentifierReading =
  | { readonly ok: true; readonly value: Identifier }
  | {
      readonly ok: false;
      readonly problem: 'malformed' | 'unsupportedIdentifier' | 'rejectedIdentifier';
      readonly reason: string;
    };
