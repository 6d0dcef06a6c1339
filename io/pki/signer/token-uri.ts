// PKCS#11 URIs (RFC 7512), which name a key in a token instead of a key file.
// Invariant: an attribute that would be ignored is rejected, so a URI never selects more than it
// says; and a valid URI contains no PIN, so it is safe to print.

import { dirname, isAbsolute } from 'node:path';

/** The attributes that select a token, as in CK_TOKEN_INFO. */
export const TOKEN_FIELDS = ['token', 'manufacturer', 'model', 'serial'] as const;

/** As `FormatError` in server/config/setting/format.ts, which imports this file. */
type UriError = { readonly message: string; readonly fix: string };

export interface TokenUri {
  readonly modulePath: string;
  readonly token: { readonly [field in (typeof TOKEN_FIELDS)[number]]?: string };
  readonly slotId: string | undefined;
  /** The key's CKA_LABEL, and its CKA_ID in hex. At least one is set. */
  readonly object: string | undefined;
  readonly id: string | undefined;
  readonly pinFile: string | undefined;
}

const PATH_NAMES: readonly string[] = [...TOKEN_FIELDS, 'slot-id', 'object', 'id', 'type'];
const QUERY_NAMES: readonly string[] = ['module-path', 'pin-source'];
const EXAMPLE = 'pkcs11:token=NAME;object=LABEL?module-path=/PATH/MODULE.so&pin-source=/PATH/PIN';

export function isTokenUri(location: string): boolean {
  return /^pkcs11:/i.test(location);
}

/** The directory for the files that are kept with a CA's key by default. */
export function keyFolder(ca: { readonly keyFile: string; readonly certFile: string }): string {
  return dirname(isTokenUri(ca.keyFile) ? ca.certFile : ca.keyFile);
}

/** The problem continues a sentence that starts with the name of the setting. */
export function parseTokenUri(uri: string): TokenUri | UriError {
  if (/pin-value/i.test(uri)) {
    const fix = 'put the PIN in a file, and replace pin-value with pin-source=/PATH/PIN';
    return { message: 'contains the PIN, which would appear in logs', fix };
  }
  const [path = '', ...query] = uri.slice('pkcs11:'.length).split('?');
  const values = new Map<string, Buffer>();
  const problem =
    collect(values, path.split(';'), PATH_NAMES) ??
    collect(values, query.join('?').split('&'), QUERY_NAMES);
  if (problem !== undefined) return problem;
  const text = (name: string): string | undefined => values.get(name)?.toString();
  const modulePath = text('module-path');
  const object = text('object');
  const slotId = text('slot-id');
  const id = values.get('id')?.toString('hex');
  const pinFile = text('pin-source')?.replace(/^file:(?:\/\/(?:localhost)?(?=\/))?/i, '');
  if (modulePath === undefined || !isAbsolute(modulePath)) return needs('an absolute module-path');
  if (pinFile !== undefined && !isAbsolute(pinFile)) return needs('an absolute path in pin-source');
  if (!object && !id) return needs('object or id, to name the key');
  if (slotId !== undefined && !/^\d{1,20}$/.test(slotId)) return needs('a decimal slot-id');
  if ((text('type') ?? 'private') !== 'private') return needs('type=private, or no type');
  const fields = TOKEN_FIELDS.filter((name) => values.has(name)).map((name) => [name, text(name)]);
  return { modulePath, token: Object.fromEntries(fields), slotId, object, id, pinFile };
}

function collect(
  values: Map<string, Buffer>,
  attributes: readonly string[],
  names: readonly string[],
): UriError | undefined {
  for (const attribute of attributes.filter((each) => each !== '')) {
    const [, name = '', value = ''] = /^([\w-]+)=((?:[^%]|%[\da-f]{2})*)$/i.exec(attribute) ?? [];
    if (name === '') return needs('attributes of the form NAME=VALUE, with % written as %25');
    if (values.has(name)) return { message: `repeats the attribute ${name}`, fix: 'remove one' };
    if (!names.includes(name)) {
      return {
        message: `has the attribute ${name} where Akamu does not support it`,
        fix: `before "?" use ${PATH_NAMES.join(', ')}; after it, ${QUERY_NAMES.join(', ')}`,
      };
    }
    const parts = value.split(/%([\da-f]{2})/i);
    values.set(
      name,
      Buffer.concat(parts.map((part, at) => Buffer.from(part, at % 2 ? 'hex' : 'utf8'))),
    );
  }
  return undefined;
}

function needs(what: string): UriError {
  return { message: `is a PKCS#11 URI that needs ${what}`, fix: `use "${EXAMPLE}"` };
}

/** The same for all keys that are reached through one token with one PIN file. */
export function loginId({ modulePath, token, slotId, pinFile }: TokenUri): string {
  return JSON.stringify([modulePath, token, slotId, pinFile]);
}
