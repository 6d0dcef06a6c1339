// Who is logging in: their identity at the provider, and the ID and name for their operator.
// Invariant: a name that the provider has not verified never passes for another person's.

import { type Claims, valuesOf } from '../../lib/claims.ts';
import { toId } from '../../lib/id.ts';
import type { Primitives } from '../../lib/primitives.ts';
import type { Identity } from '../operators/last-login.ts';

/** What the provider has asserted in one login. */
export interface Assertion {
  readonly issuer: string;
  readonly clientId: string;
  readonly subject: string;
  readonly isPairwise: boolean;
  /** The first element holds the ID token's claims. */
  readonly claims: Claims;
}

export interface Person {
  /** The ID and the name that their operator gets if this is their first login. */
  readonly id: string;
  readonly name: string;
  /** The name with a suffix, which no one else can have. */
  readonly uniqueName: string;
  /** The names of the form user@domain, verified or not, that an older operator of theirs could have. */
  readonly loginNames: readonly string[];
  readonly identity: Identity;
}

/** `upn` is the directory's own name for an account, in AD FS and Entra ID. */
const ADDRESS_CLAIMS = ['email', 'upn'];
const UNVERIFIED_NAME_CLAIMS = ['preferred_username', 'unique_name', 'name'];
/** Leaves room for the prefix and a suffix within the 64 characters of an operator's name. */
const MAX_NAME_LENGTH = 50;
const SUFFIX_LENGTH = 8;
/** The limit of a subject (OpenID Connect Core §2), and more than that of an email address. */
const MAX_STORED_LENGTH = 255;

export function personOf({ sha256 }: Pick<Primitives, 'sha256'>, assertion: Assertion): Person {
  const { issuer, clientId, subject, isPairwise, claims } = assertion;
  const id = toId(sha256(JSON.stringify([issuer, subject])).slice(0, 16));
  const address = firstOf(claims, ADDRESS_CLAIMS);
  const unverified = firstOf(claims, UNVERIFIED_NAME_CLAIMS);
  const wanted = address ?? unverified ?? subject;
  const plain = toName(wanted);
  const uniqueName = `${plain}:${id.slice(0, SUFFIX_LENGTH)}`;
  const isVerified = address !== undefined || unverified === undefined;
  // A name that had to be shortened or cleaned could be another person's address.
  const isIntact = plain === `oidc:${wanted}`;
  const stableId = stableIdOf(claims.slice(0, 1));
  return {
    id,
    name: isVerified && isIntact ? plain : uniqueName,
    uniqueName,
    loginNames: [address, unverified].flatMap((each) => (each?.includes('@') ? toName(each) : [])),
    identity: {
      clientId,
      isPairwise,
      subject: printable(subject, MAX_STORED_LENGTH),
      ...(stableId !== undefined && { stableId }),
      ...(address !== undefined && { address: printable(address, MAX_STORED_LENGTH) }),
    },
  };
}

/** Entra ID's object ID. It comes with a `tid`; elsewhere, an `oid` can name a whole organization. */
function stableIdOf(idToken: Claims): string | undefined {
  const [tenant, object] = ['tid', 'oid'].map((claim) => valuesOf(idToken, claim)[0]);
  return tenant && object && printable(object, MAX_STORED_LENGTH);
}

function firstOf(claims: Claims, names: readonly string[]): string | undefined {
  return names.flatMap((name) => valuesOf(claims, name))[0];
}

/** With the prefix, a name cannot pass for another kind of actor, or for an ID. */
function toName(text: string): string {
  return `oidc:${printable(text, MAX_NAME_LENGTH)}`;
}

function printable(text: string, maxLength: number): string {
  return [...text.replace(/[\p{C}\p{Z}]/gu, '_')].slice(0, maxLength).join('');
}
