// Parses the issue-value of CAA properties (RFC 8659 §4.2, RFC 8657) and dns-persist-01 records.
// Invariant: anything outside the grammar is invalid, except for a trailing semicolon, which real
// zones often have.

import { parseAccountId } from '../../../../core/features/acme/accounts/account-url.ts';
import { trimBlanks } from './blanks.ts';

export interface IssueValue {
  /** Exactly as written; empty if no CA may issue. */
  readonly issuer: string;
  /** Tags in lower case. */
  readonly parameters: readonly (readonly [tag: string, value: string])[];
}

/** Parses `[issuer-domain-name] [";" parameters]`; undefined if it is malformed. */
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

/** The values of the parameters with this name, ignoring case. */
export function parameterValues({ parameters }: IssueValue, name: string): readonly string[] {
  const wanted = name.toLowerCase();
  return parameters.filter(([tag]) => tag === wanted).map(([, value]) => value);
}

/** RFC 8657 §3: a record may name the account under one of the CA's former URLs. */
export function isSameAccount(url: string, wanted: string): boolean {
  const id = parseAccountId(url);
  return url === wanted || (id !== undefined && id === parseAccountId(wanted));
}
