// Small pieces of HTML that the playground's views share. Callers escape all text from a run.

import { SECOND } from '../lib/clock.ts';
import { type ControlName, isEnabled } from './controls.ts';
import type { Playground } from './playground.ts';

/** What the views render: the run, and the user's view settings. */
export interface View {
  readonly play: Playground;
  readonly selected: number;
  readonly isPaused: boolean;
}

interface ButtonOptions {
  readonly argument?: string;
  readonly style?: string;
  /** The accessible name, if the label alone is ambiguous. */
  readonly name?: string;
}

/** Uses `aria-disabled`, because a `disabled` button would lose the keyboard focus. */
export function button(
  { play, selected }: View,
  control: ControlName,
  label: string,
  { argument = '', style = '', name = label }: ButtonOptions = {},
): string {
  const isDisabled = !isEnabled(play, control, selected);
  return `<button type="button" class="${style}" data-do="${control}" data-with="${argument}" aria-label="${name}" aria-disabled="${isDisabled}">${label}</button>`;
}

/** A certificate's number, in a color of its own. */
export function chip(number: number, isRevoked: boolean): string {
  return `<span class="chip hue${number % 6}${isRevoked ? ' revoked' : ''}">${number}</span>`;
}

/** Virtual time as `m:ss.t`. */
export function clockText(atUs: number): string {
  const tenths = Math.floor((atUs * 10) / SECOND);
  const seconds = String(Math.floor(tenths / 10) % 60).padStart(2, '0');
  return `${Math.floor(tenths / 600)}:${seconds}.${tenths % 10}`;
}

/** `rows` holds the HTML of the cells. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const cells = (tag: string, row: readonly string[]): string => {
    return `<tr>${row.map((cell) => `<${tag}>${cell}</${tag}>`).join('')}</tr>`;
  };
  const body = rows.map((row) => cells('td', row)).join('');
  return `<table><thead>${cells('th', head)}</thead><tbody>${body}</tbody></table>`;
}
