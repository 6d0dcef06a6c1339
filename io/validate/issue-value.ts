// The value that says who may issue: of CAA properties (RFC 8659 §4.2, RFC 8657), and of the TXT
// record of dns-persist-01. Invariant: what the grammar does not allow is no value, but for the
// semicolon that real zones end their lists with.

import { accountIdIn } from '../../core/acme/account-url.ts';
import { trimBlanks } from './blanks.ts';

export interface IssueValue {
  /** As it is written; empty when nobody may issue. */
  readonly issuer: string;
  /** Tags in lower case. */
  readonly parameters: readonly (readonly [tag: string, value: string])[];
}

/** `[issuer-domain-name] [";" parameters]`, or undefined where it is none. */
export function parseIssueValue(text: string): IssueValue | undefined {
  const [issuer = '', ...rest] = text.split(';').map(trimBlanks);
  if (issuer !== '' && !/^[a-z0-9]+(?:-+[a-z0-9]+)*(?:\.[a-z0-9]+(?:-+[a-z0-9]+)*)*$/i.test(issuer))
    return undefined;
  const parts = rest.filter((part, index) => part !== '' || index < rest.length - 1);
  const parameters: [string, string][] = [];
  for (const part of parts) {
    const match = /^([a-z0-9]+(?:-+[a-z0-9]+)*)[ \t]*=[ \t]*([\x21-\x3a\x3c-\x7e]*)$/i.exec(part);
    if (match === null) return undefined;
    parameters.push([match[1]!.toLowerCase(), match[2]!]);
  }
  return { issuer, parameters };
}

/** Of the parameters with this name, in any letter case. */
export function valuesOf({ parameters }: IssueValue, name: string): readonly string[] {
  const wanted = name.toLowerCase();
  return parameters.filter(([tag]) => tag === wanted).map(([, value]) => value);
}

/** RFC 8657 §3: a record may name the account by an address that the CA had. */
export function isSameAccount(url: string, wanted: string): boolean {
  const id = accountIdIn(url);
  return url === wanted || (id !== undefined && id === accountIdIn(wanted));
}
