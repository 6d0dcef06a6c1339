// The types of the application that runs on the simulated nodes. The engine knows only the defaults
// here. An application refines them by adding members to `Declared`, as sim/akamu/types.ts does, so
// that its actors and checkers see its own inputs and effects without a type parameter on each.

import type { Options, RuntimeEffect, RuntimeInput } from '../../core/runtime/contract.ts';
import type { WireRelease } from './release.ts';

// biome-ignore lint/suspicious/noEmptyInterface: applications add members by declaration merging
export interface Declared {}

type Of<Name extends string, Default> = Declared extends { readonly [name in Name]: infer Type }
  ? Type
  : Default;

interface PlainRequest {
  readonly method: string;
  readonly target: string;
  readonly contentType: string;
  readonly body: string | { readonly fault: string };
}

interface PlainResponse {
  readonly status: number;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: string | Uint8Array;
  readonly route: string;
  readonly problem?: string;
  /** The node that produced the response, if the request was forwarded. */
  readonly from?: string;
}

interface PlainApp {
  readonly options: Options;
  readonly input: {
    readonly kind: 'request';
    readonly request: number;
    readonly web: PlainRequest;
    readonly entropy: Uint8Array;
    readonly via?: { readonly from: string; readonly isSpent: boolean };
  };
  readonly effect: never;
  readonly response: PlainResponse;
  readonly event: string;
}

export type SimApp = Of<'app', PlainApp>;
export type Command = Of<'command', { readonly kind: string }>;
export type Cryptography = Of<'crypto', Pick<Options, 'primitives'>>;
export type Release = Of<'release', WireRelease>;
/** The parts outside the core that a mutant may replace. */
export type Parts = Of<'parts', unknown>;

export type Input = RuntimeInput<SimApp, Command> | SimApp['input'];
export type Effect = RuntimeEffect<SimApp>;
export type Policy = SimApp['options']['policy'];
export type WebRequest = Extract<Input, { kind: 'request' }>['web'];
export type WebResponse = SimApp['response'];
