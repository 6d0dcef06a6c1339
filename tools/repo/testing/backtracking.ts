// Searches for text on which a regular expression backtracks more than linearly.
// V8 does not report its steps, so a small matcher follows the same strategy and counts them.
// It treats a backreference as a copy of its group.

import { type AST, parseRegExpLiteral, visitRegExpAST } from '@eslint-community/regexpp';
import { Prng } from '../../rig/prng.ts';
import { MAX_GROWTH } from './growth.ts';

/** What remains to be matched. */
type State =
  | { readonly kind: 'accept' }
  | { readonly kind: 'atom'; readonly atom: RegExp; readonly next: State }
  | { readonly kind: 'ahead'; readonly body: State; readonly negate: boolean; readonly next: State }
  | { readonly kind: 'choice'; options: readonly State[] };

type Attack = readonly [prefix: string, repeated: string, suffix: string];

const ACCEPT: State = { kind: 'accept' };
const SAMPLES = 40;
const ATTACKS_PER_SAMPLE = 12;
/** Stops exponential backtracking, and allows for bounded repetitions such as {1,200}. */
const MAX_STEPS_PER_CHARACTER = 1000;

/** Describes text on which `literal`, such as `/a+$/g`, is superlinear, if any is found. */
export function findAttack(literal: string, seed: number): string | undefined {
  const { pattern, flags } = parseRegExpLiteral(literal);
  if (!hasLoop(pattern)) return undefined;
  const atomFlags = `${flags.raw.replace(/[gy]/g, '')}y`;
  const start = compile(pattern, ACCEPT, atomFlags);
  const isSuperlinear = ([prefix, repeated, suffix]: Attack, times: number): boolean => {
    const small = prefix + repeated.repeat(times) + suffix;
    const large = prefix + repeated.repeat(10 * times) + suffix;
    const steps = countSteps(start, small, flags.sticky, MAX_STEPS_PER_CHARACTER * small.length);
    return (
      steps === Infinity || countSteps(start, large, flags.sticky, MAX_GROWTH * steps) === Infinity
    );
  };
  for (const attack of attacks(pattern, atomFlags, new Prng(seed))) {
    // The short run is a cheap filter. The long one outgrows every bounded repetition.
    if (!isSuperlinear(attack, 8) || !isSuperlinear(attack, 300)) continue;
    const [prefix, repeated, suffix] = attack.map((part) => JSON.stringify(part));
    return `${prefix} + ${repeated}.repeat(n) + ${suffix}`;
  }
  return undefined;
}

function hasLoop(node: AST.Node): boolean {
  let found = false;
  visitRegExpAST(node, { onQuantifierEnter: ({ max }) => (found ||= max === Infinity) });
  return found;
}

/** Repeats a piece of a matching text, and then keeps, drops or spoils the rest. */
function* attacks(pattern: AST.Pattern, flags: string, prng: Prng): Iterable<Attack> {
  const alphabet = new Set('aA0 \t\n!é');
  visitRegExpAST(pattern, {
    onCharacterEnter: ({ value }) => alphabet.add(String.fromCodePoint(value)),
  });
  const seen = new Set<string>();
  for (let count = 0; count < SAMPLES; count++) {
    // Overlapping character classes are what backtracks, so they all prefer the same character.
    const favourite = prng.pick([...alphabet]);
    const text = sample(pattern, prng, (atom) => {
      const regExp = new RegExp(atom, flags.replace('y', ''));
      if (regExp.test(favourite) && prng.chance(80)) return favourite;
      return prng.pick([...alphabet].filter((each) => regExp.test(each))) ?? '';
    });
    for (let cut = 0; cut < ATTACKS_PER_SAMPLE && text !== ''; cut++) {
      const from = prng.chance(30) ? 0 : prng.between(0, text.length - 1);
      const to = prng.chance(50) ? from + 1 : prng.between(from + 1, text.length);
      const attack: Attack = [
        text.slice(0, from),
        text.slice(from, to),
        prng.pick(['', '\n\0', `${prng.pick([...alphabet])}\0`, `${text.slice(to)}\n\0`]),
      ];
      if (!seen.has(attack.join('|'))) yield attack;
      seen.add(attack.join('|'));
    }
  }
}

/** Random text that matches the node, if assertions are ignored. */
function sample(node: AST.Node, prng: Prng, character: (atom: string) => string): string {
  const inner = (child: AST.Node): string => sample(child, prng, character);
  switch (node.type) {
    case 'Pattern':
    case 'Group':
    case 'CapturingGroup':
      return inner(prng.pick(node.alternatives));
    case 'Alternative':
      return node.elements.map(inner).join('');
    case 'Quantifier': {
      const length = prng.between(node.min, Math.min(node.max, node.min + 2));
      return Array.from({ length }, () => inner(node.element)).join('');
    }
    case 'Backreference':
      return inner([node.resolved].flat()[0]!);
    case 'Assertion':
      return node.kind === 'lookahead'
        ? inner(prng.pick(node.alternatives)).slice(0, prng.pick([0, 9]))
        : '';
    default:
      return character(node.raw);
  }
}

function compile(node: AST.Node, next: State, flags: string): State {
  const choice = (alternatives: readonly AST.Node[], after: State): State => {
    return { kind: 'choice', options: alternatives.map((each) => compile(each, after, flags)) };
  };
  switch (node.type) {
    case 'Pattern':
    case 'Group':
    case 'CapturingGroup':
      return choice(node.alternatives, next);
    case 'Alternative':
      return node.elements.reduceRight((rest, each) => compile(each, rest, flags), next);
    case 'Quantifier':
      return compileQuantifier(node, next, flags);
    case 'Backreference':
      return compile([node.resolved].flat()[0]!, next, flags);
    default:
      if (node.type === 'Assertion' && node.kind === 'lookahead') {
        return {
          kind: 'ahead',
          body: choice(node.alternatives, ACCEPT),
          negate: node.negate,
          next,
        };
      }
      if (hasLoop(node)) throw new Error(`cannot count the steps of ${node.raw}; bound its length`);
      return { kind: 'atom', atom: new RegExp(node.raw, flags), next };
  }
}

function compileQuantifier(
  { element, min, max, greedy }: AST.Quantifier,
  next: State,
  flags: string,
): State {
  const optional = (after: State): readonly State[] => {
    const again = compile(element, after, flags);
    return greedy ? [again, next] : [next, again];
  };
  let state = next;
  if (max === Infinity) {
    state = { kind: 'choice', options: [] };
    state.options = optional(state);
  } else {
    for (let count = min; count < max; count++)
      state = { kind: 'choice', options: optional(state) };
  }
  for (let count = 0; count < min; count++) state = compile(element, state, flags);
  return state;
}

/** The steps to find all matches, as `replace` and `split` do. Infinity if they exceed `limit`. */
function countSteps(start: State, text: string, isSticky: boolean, limit: number): number {
  let steps = 0;
  /** The end of the match, or -1. */
  const match = (first: State, from: number): number => {
    const states = [first];
    const offsets = [from];
    const push = (state: State, at: number): void => {
      states.push(state);
      offsets.push(at);
    };
    while (states.length > 0 && ++steps <= limit) {
      const state = states.pop()!;
      const at = offsets.pop()!;
      if (state.kind === 'accept') return at;
      if (state.kind === 'choice') {
        for (let i = state.options.length - 1; i >= 0; i--) push(state.options[i]!, at);
      } else if (state.kind === 'ahead') {
        if (match(state.body, at) < 0 === state.negate) push(state.next, at);
      } else {
        state.atom.lastIndex = at;
        if (state.atom.test(text)) push(state.next, state.atom.lastIndex);
      }
    }
    return -1;
  };
  const last = isSticky ? 0 : text.length;
  for (let at = 0; at <= last && steps <= limit;) at = Math.max(at + 1, match(start, at));
  // A match that ends early at the small size must not make linear work look like growth.
  return steps > limit ? Infinity : Math.max(steps, text.length);
}
