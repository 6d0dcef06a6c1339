// Templates that make a certificate's names from a token's claims, such as
// `uri:spiffe://example.com/ci/{repository:path}`.
// Invariant: a claim cannot change a name's structure, and different values give different names. So a
// value is never escaped, trimmed or lower-cased: it fits, or the token is refused. Only the case of an
// address's domain is ignored.

import { rawValuesOf, valuesOf } from '../../lib/claims.ts';
import type { JsonObject, Reading } from '../../lib/json.ts';
import type { Identifier } from '../../lib/names/identifier.ts';
import { NAME_TYPES } from '../../lib/names/name-types.ts';

export interface NameTemplate {
  readonly type: keyof typeof FORMS;
  /** The fixed text before, between and after the placeholders. */
  readonly literals: readonly string[];
  readonly placeholders: readonly { readonly claim: string; readonly modifier: string }[];
}

/** The claim that is to blame, unless the name as a whole is invalid. */
type Filled = Reading<Identifier> & { readonly claim?: string };

const PLACEHOLDER = /\{([^{}\s]+)\}/;
const SEGMENT = {
  value: /^(?!\.+$)[\w.-]+$/,
  characters: 'letters, digits, dots, hyphens and underscores',
} as const;

/** Other legal characters, such as `/` and `=`, can pass for structure where a subject is printed. */
const PERSONAL_MAILBOX = {
  value: /^[\w.'+-]+$/,
  characters: 'letters, digits, dots, hyphens, underscores, apostrophes and plus signs',
} as const;

/** An `outline` has `{}` for each placeholder. Two placeholders need the `separator` between them. */
const FORMS = {
  dns: {
    // `{CLAIM}example.com` would seem to stay under example.com.
    outline: /^(?!.*\}[a-z0-9-]+\.[a-z0-9-]+$)[a-z0-9.{}-]+\.[a-z0-9-]+$/,
    example: 'dns:{CLAIM}.example.com',
    separator: '.',
    modifier: '',
    value: /^[a-z0-9-]+$/,
    characters: 'lower-case letters, digits and hyphens',
  },
  uri: {
    outline: /^[a-z][a-z0-9+.-]*:\/\/[a-z0-9_.:-]+\/[\w./{}-]+$/,
    example: 'uri:spiffe://example.com/{CLAIM}/{CLAIM:path}',
    separator: '/',
    modifier: 'path',
    ...SEGMENT,
  },
  email: {
    outline: /^[\w.{}-]+@[a-z0-9.-]+$/,
    example: 'email:{CLAIM:user}@example.com',
    separator: '@',
    modifier: 'user',
    ...SEGMENT,
  },
} as const;

export function readTemplate(written: string): Reading<NameTemplate> {
  const invalid = (reason: string) => ({ ok: false, reason }) as const;
  const type = (['dns', 'uri', 'email'] as const).find((each) => written.startsWith(`${each}:`));
  if (type === undefined) return invalid('it must start with dns:, uri: or email:');
  const { outline, example, separator, modifier } = FORMS[type];
  const parts = written.slice(type.length + 1).split(PLACEHOLDER);
  const literals = parts.filter((_, at) => at % 2 === 0);
  const placeholders = parts.filter((_, at) => at % 2 === 1).map(readPlaceholder);
  if (/[{}]/.test(literals.join('')) || !outline.test(literals.join('{}'))) {
    return invalid(
      `it must have a fixed, lower-case domain and no special characters, as in ${example}`,
    );
  }
  const modifiers = placeholders.flatMap((each) => each.modifier || []);
  if (modifiers.length > 1 || modifiers.some((each) => each !== modifier)) {
    return invalid('only a URI can have one {CLAIM:path}, and an email address one {CLAIM:user}');
  }
  if (literals.slice(1, -1).some((between) => !between.includes(separator))) {
    return invalid('two claims in one label or segment could give two workloads the same name');
  }
  const template = { type, literals, placeholders };
  const sample = NAME_TYPES[type].read(sampleOf(template).value);
  return sample.ok ? { ok: true, value: template } : sample;
}

/** The name for claims that are all `x`. */
export function sampleOf({ type, literals }: NameTemplate): Identifier {
  return { type, value: literals.join('x') };
}

/** A reason that blames a claim reveals nothing of the template. */
export function fillTemplate(template: NameTemplate, claims: JsonObject, isPerson = false): Filled {
  const { type, literals, placeholders } = template;
  const form = isPerson && type === 'email' ? PERSONAL_MAILBOX : FORMS[type];
  let text = literals[0]!;
  for (const [at, { claim, modifier }] of placeholders.entries()) {
    const unfit = (must: string) => ({ ok: false, claim, reason: `must ${must}` }) as const;
    const [sent] = valuesOf([claims], claim);
    if (sent === undefined || rawValuesOf([claims], claim).length > 1) {
      return unfit(claim === 'email' ? 'be one verified address' : 'have exactly one value');
    }
    const value = modifier === 'user' ? userAtDomainOf(literals.at(-1)!, sent) : sent;
    if (value === undefined) return unfit('be an address at the configured domain');
    const parts = modifier === 'path' ? value.split('/') : [value];
    if (!parts.every((part) => form.value.test(part))) {
      return unfit(`be ${modifier === 'path' ? 'a path' : 'a name'} of ${form.characters}`);
    }
    text += value + literals[at + 1]!;
  }
  return NAME_TYPES[type].read(text);
}

/** A claim's own name can have a colon too. A mistaken modifier must not pass for such a name. */
function readPlaceholder(text: string): NameTemplate['placeholders'][number] {
  const [, claim = text, modifier = ''] = /^(.+):(\w+)$/.exec(text) ?? [];
  const isModifier = /^(?:path|user|lower|upper)$/i.test(modifier) || /^(?:email|upn)$/.test(claim);
  return isModifier ? { claim, modifier } : { claim: text, modifier: '' };
}

function userAtDomainOf(ending: string, address: string): string | undefined {
  const domain = ending.slice(ending.indexOf('@'));
  // `toLowerCase` alone would also turn the Kelvin sign into a `k`.
  const lowered = address.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  return lowered.endsWith(domain) ? address.slice(0, -domain.length) : undefined;
}
