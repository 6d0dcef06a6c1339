// HTML templates that escape every interpolated value unless it is already an Html.
// Invariant: nothing else creates an Html, so user input never becomes markup.

import { ownValue } from '../../core/lib/json.ts';

const BRAND: unique symbol = Symbol('made by html');

export interface Html {
  readonly [BRAND]: true;
  readonly markup: string;
}

/** undefined renders as nothing, which allows optional parts inline. */
type Part = string | number | Html | readonly Html[] | undefined;

const ENTITIES: { readonly [character: string]: string } = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Safe between tags and in quoted attributes, but not inside `<style>` or `<script>`. */
export function html(strings: TemplateStringsArray, ...parts: readonly Part[]): Html {
  const markup = strings.reduce((before, after, index) => before + write(parts[index - 1]) + after);
  return { [BRAND]: true, markup };
}

function write(part: Part): string {
  if (part === undefined) return '';
  if (typeof part === 'object') return BRAND in part ? part.markup : part.map(write).join('');
  return String(part).replace(/[&<>"']/g, (character) => ownValue(ENTITIES, character)!);
}

/** Wraps one of our own style sheets. Nothing is escaped, so never pass external input. */
export function styleElement(sheet: string): Html {
  return { [BRAND]: true, markup: `<style>${sheet}</style>` };
}

/** Like `styleElement`, for one of our own scripts. */
export function scriptElement(script: string): Html {
  return { [BRAND]: true, markup: `<script>${script}</script>` };
}
