// Builds the DER of an unsigned certificate, with only the fields that say who holds it.

import { fromHex, toBase64, toUtf8 } from '../lib/bytes.ts';

export interface HolderSample {
  /** Each is a UTF8String, or a tag with its content. */
  readonly commonNames?: readonly (string | readonly [tag: number, ...content: number[]])[];
  /** The subject's emailAddress. */
  readonly email?: string;
  readonly dnsName?: string;
  /** An email SAN. */
  readonly mailbox?: string;
  readonly uri?: string;
  /** The subject's OU. */
  readonly unit?: string;
  readonly upn?: string;
  readonly purposes?: readonly (keyof typeof PURPOSES)[];
  readonly isCa?: boolean;
}

const PURPOSES = { serverAuth: '2b06010505070301', clientAuth: '2b06010505070302' };
const EMAIL = '2a864886f70d010901';
const UPN = '2b060104018237140203';

/** In base64, as a record has it. */
export function holderDer({
  commonNames = [],
  email,
  dnsName,
  mailbox,
  uri,
  unit,
  upn,
  purposes,
  isCa,
}: HolderSample): string {
  const subject = commonNames.map((name) => {
    const [tag, ...content] = typeof name === 'string' ? [0x0c, ...toUtf8(name)] : name;
    return der(0x31, der(0x30, oid('550403'), der(tag!, content)));
  });
  if (unit) subject.unshift(der(0x31, der(0x30, oid('55040b'), der(0x0c, [...toUtf8(unit)]))));
  if (email) subject.push(der(0x31, der(0x30, oid(EMAIL), der(0x16, [...toUtf8(email)]))));
  const altNames = [
    ...(mailbox === undefined ? [] : [der(0x81, [...toUtf8(mailbox)])]),
    ...(uri === undefined ? [] : [der(0x86, [...toUtf8(uri)])]),
    ...(dnsName === undefined ? [] : [der(0x82, [...toUtf8(dnsName)])]),
    ...(upn === undefined ? [] : [der(0xa0, oid(UPN), der(0xa0, der(0x0c, [...toUtf8(upn)])))]),
  ];
  const extensions = [
    altNames.length === 0 ? [] : extension('551d11', ...altNames),
    purposes ? extension('551d25', ...purposes.map((name) => oid(PURPOSES[name]))) : [],
    extension('551d13', isCa ? der(0x01, [0xff]) : []),
  ];
  const empty = der(0x30);
  const fields = [der(0x02, [1]), empty, empty, empty, der(0x30, ...subject), empty];
  const tbs = der(0x30, ...fields, der(0xa3, der(0x30, ...extensions)));
  return toBase64(Uint8Array.from(der(0x30, tbs)));
}

function extension(type: string, ...members: readonly number[][]): number[] {
  return der(0x30, oid(type), der(0x04, der(0x30, ...members)));
}

function oid(hex: string): number[] {
  return der(0x06, [...fromHex(hex)!]);
}

function der(tag: number, ...parts: readonly (readonly number[])[]): number[] {
  const content = parts.flat();
  const { length } = content;
  return [tag, ...(length < 128 ? [length] : [0x82, length >> 8, length & 255]), ...content];
}
