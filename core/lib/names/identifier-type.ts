// A name in a certificate, and the result of parsing one. name-types.ts describes each type.

export const DEVICE_TYPES = ['permanent-identifier', 'hardware-module'] as const;
export type DeviceType = (typeof DEVICE_TYPES)[number];

export type IdentifierType = 'dns' | 'ip' | 'email' | DeviceType | 'uri' | 'upn' | 'cn';

/** A name in the canonical form of its type, so two are the same name if their text is equal. */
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

/** The limit for URIs and UPNs, so that the search index holds them in full. */
export const MAX_IDENTITY_LENGTH = 240;

/** More than any valid name has. */
const MAX_QUOTED = 260;

/** The error for text that is not a name of its type. `why` continues a sentence about the text. */
export function rejectedName(text: string, why: string): IdentifierReading {
  const reason = `"${text.slice(0, MAX_QUOTED)}" ${why}`;
  return { ok: false, problem: 'rejectedIdentifier', reason };
}
