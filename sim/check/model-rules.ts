// What a correct CA refuses where an operator has made rules, written from docs/configuration.md, and what
// an authorization is good for where domains speak for the names below them (RFC 9444).
// Invariant and never here: see model.ts; how many orders are too many, rates.ts says.

import { type Identifier, identifierKey } from '../../core/contract/identifier.ts';
import type { Rules } from '../../core/contract/rules.ts';
import type { Record } from '../../core/crdt/record.ts';
import type { Json } from '../../core/lib/json.ts';
import { authorizationSpec, orderSpec, registerMember } from '../../core/object/records.ts';
import { KEYED } from '../world/profiles.ts';
import type { Shelf, StatusText } from './model-types.ts';

/** A name as an order asks for it. */
export interface Wish extends Identifier {
  readonly ancestorDomain?: string;
}

/** What is wrong with the names of an order; undefined when nothing is. */
export function refusedNames(
  shelf: Shelf,
  account: string,
  profile: Json | undefined,
  names: readonly Wish[],
): readonly StatusText[] | undefined {
  // §4.3: the name is below that domain.
  const isLost = names.some(({ value, ancestorDomain: domain }) => {
    return domain !== undefined && !value.endsWith(`.${domain}`);
  });
  if (isLost) return ['400 malformed', '400 rejectedIdentifier'];
  if (!names.every((name) => mayOrder(shelf, account, name))) return ['400 rejectedIdentifier'];
  // That profile is for hosts with a name.
  const isOdd = profile === KEYED && names.some(({ type }) => type !== 'dns');
  // And none of them is for mail.
  const isForMail = profile !== undefined && names.some(({ type }) => type === 'email');
  return isOdd || isForMail ? ['400 invalidProfile'] : undefined;
}

/** No hour has room for an order that needs more mails than are sent within one. */
export function isTooMuchMail({ policy }: Shelf, names: readonly Identifier[]): boolean {
  return names.filter(({ type }) => type === 'email').length > policy.mail!.mailsPerAccountHour;
}

/** What the closest rules permit is permitted, and what any rules exclude is not. */
export function mayOrder(
  shelf: Pick<Shelf, 'policy' | 'get'>,
  account: string,
  { type, value }: Identifier,
): boolean {
  const { rules } = shelf.policy;
  const holder = shelf.get('account', account);
  if (rules === undefined || holder === undefined) return true;
  const kid = String(registerMember(holder, 'eab', 'kid'));
  const all = [rules.accounts.get(account), rules.bindings.get(kid), rules];
  const isIn = (names: Rules['excluded'] | undefined): boolean | undefined => {
    if (type === 'email') return names?.dns?.some((base) => isWithin(value.split('@')[1]!, base));
    return names?.[type as 'dns' | 'ip']?.some((base) => isWithin(value, base));
  };
  const permitted = all.find((one) => one?.permitted !== undefined)?.permitted;
  return isIn(permitted) !== false && !all.some((one) => isIn(one?.excluded));
}

/** Whether an order has a name that its account may no longer order. */
export function isClosedNow(shelf: Pick<Shelf, 'policy' | 'get'>, order: Record): boolean {
  const { account, identifiers } = orderSpec(order);
  return identifiers.some((name) => !mayOrder(shelf, account, name));
}

/** Where orders are counted there may be too many of them. */
export function crowded({ policy }: Shelf): readonly StatusText[] {
  return policy.rules?.ordersPerHour === undefined ? [] : ['429 rateLimited'];
}

/** A profile can be for some kinds of keys. */
export function isWantedKey(order: Record, keyType: string = 'ec:P-256'): boolean {
  return orderSpec(order).terms?.keyTypes?.includes(keyType) !== false;
}

/** RFC 8555 §7.1.4, RFC 9444 §4.1. */
export function speaksFor(authorization: Record, name: Identifier): boolean {
  const { identifier, wildcard, subdomains } = authorizationSpec(authorization);
  const value = wildcard ? `*.${identifier.value}` : identifier.value;
  const isWide = subdomains === true && name.type === 'dns' && !name.value.startsWith('*.');
  if (isWide) return isWithin(name.value, identifier.value);
  return !subdomains && identifierKey({ type: identifier.type, value }) === identifierKey(name);
}

function isWithin(value: string, base: string): boolean {
  return value === base || value.endsWith(`.${base}`);
}
