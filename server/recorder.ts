// The flight recorder: writes a core node's inputs and their results to a file that the simulator
// can replay exactly. Recording never changes the node's behavior, and the node keeps running if it
// fails. Each input is handed to the operating system before its step runs, so a crash leaves the
// input that caused it in the file.

import { closeSync, mkdirSync, openSync, readdirSync, unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { ReplicaState } from '../core/crdt/replica.ts';
import type { Primitives } from '../core/lib/primitives.ts';
import type { Now } from '../core/lib/time.ts';
import type { Effect, Input, NodeOptions } from '../core/modules.ts';
import { Node } from '../core/node.ts';
import {
  digestEffects,
  RECORDING_FORMAT,
  type RecordingLine,
  recordingText,
} from '../io/driver/recording.ts';

export interface RecorderOptions {
  readonly dir: string;
  /** A unique name for this process, used in the file name. */
  readonly name: string;
  /** Recording stops when the file reaches this size. */
  readonly maxBytes?: number;
  readonly log: (message: string, fields: { readonly [name: string]: string }) => void;
  /** Called if an error ends the recording, or prevents it. */
  readonly onError?: (reason: string) => void;
}

const MAX_BYTES = 256 * 1024 * 1024;
/** Recordings kept per directory, including the new one. The oldest are deleted. */
const MAX_RECORDINGS = 8;
const NAME = /^\d{8}T\d{6}Z-[0-9a-f]+\.capsule$/;

/** Creates a node. Steps made through the returned `stepper` are recorded. */
export function recordedNode(options: NodeOptions, recorder: RecorderOptions, nowMs: number) {
  const file = open(recorder, nowMs);
  if (file === undefined) {
    const node = new Node(options);
    return { node, stepper: node };
  }
  const keyed: Uint8Array[] = [];
  const node = new Node({ ...options, primitives: listening(options.primitives, keyed) });
  const { primitives: _, ...making } = options;
  file.write({ line: 'node', format: RECORDING_FORMAT, making: withoutKeys(making) });
  return {
    node,
    stepper: { step: (now: Now, input: Input) => record(file, node, keyed, now, input) },
  };
}

function record(
  file: RecordingFile,
  node: Node,
  keyed: Uint8Array[],
  now: Now,
  input: Input,
): readonly Effect[] {
  keyed.length = 0;
  file.write({ line: 'input', now, input: inputWithoutKeys(input) });
  try {
    const effects = node.step(now, input);
    const digest = file.isOpen ? digestEffects(effects) : '';
    file.write({ line: 'done', keyed, effects: effects.length, digest });
    return effects;
  } catch (error) {
    file.write({ line: 'threw', keyed, reason: String(error) });
    throw error;
  }
}

/** Wraps the primitives to capture the results of keyed operations in `keyed`. */
function listening(primitives: Primitives, keyed: Uint8Array[]): Primitives {
  const capture = (result: Uint8Array): Uint8Array => {
    keyed.push(result);
    return result;
  };
  return {
    ...primitives,
    hmac: (hash, key, data) => capture(primitives.hmac(hash, key, data)),
    seal: (context, content) => capture(primitives.seal(context, content)),
    // Record only success or failure: the content is secret, and is used only as a MAC key.
    unseal: (context, sealed) => {
      const content = primitives.unseal(context, sealed);
      keyed.push(Uint8Array.of(content === undefined ? 0 : 1));
      return content;
    },
  };
}

type RecordedOptions = Omit<NodeOptions, 'primitives'>;

/** The options of a node without its keys; their names and lengths stay. */
function withoutKeys({ nonces, policy, replica, ...rest }: RecordedOptions): RecordedOptions {
  // Callers may pass a whole ReplicaState. Its schema is code, and the Node supplies its own.
  const { schema: _, ...stored } = replica as ReplicaState;
  return {
    ...rest,
    replica: stored,
    nonces: { ...nonces, key: new Uint8Array() },
    policy: withoutSecrets(policy),
  };
}

/** Redacts the secrets in an input. Only `configure` and `create-eab` have any. */
function inputWithoutKeys(input: Input): Input {
  if (input.kind === 'command' && input.command.kind === 'create-eab') {
    // Keep the length, which the core checks. The sealed secret is recorded separately.
    const secret = 'A'.repeat(input.command.secret.length);
    return { ...input, command: { ...input.command, secret } };
  }
  if (input.kind !== 'configure') return input;
  return { ...input, policy: withoutSecrets(input.policy) };
}

function withoutSecrets<P extends RecordedOptions['policy']>(policy: P): P {
  const eabKeys = new Map([...policy.eabKeys.keys()].map((kid) => [kid, new Uint8Array()]));
  return { ...policy, eabKeys };
}

function open(options: RecorderOptions, nowMs: number): RecordingFile | undefined {
  const { dir, name, log, onError, maxBytes = MAX_BYTES } = options;
  const moment = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '');
  const path = join(dir, `${moment}-${name}.capsule`);
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    const recordings = readdirSync(dir).filter((each) => NAME.test(each));
    for (const old of recordings.sort().slice(0, 1 - MAX_RECORDINGS)) unlinkSync(join(dir, old));
    const file = new RecordingFile(openSync(path, 'wx', 0o600), maxBytes, (error) => {
      const reason = error ?? 'the recording reached its maximum size';
      log('recording ended', { file: path, reason });
      if (error !== undefined) onError?.(error);
    });
    log('recording', { file: path });
    return file;
  } catch (error) {
    log('cannot record', { file: path, reason: String(error) });
    onError?.(String(error));
    return undefined;
  }
}

class RecordingFile {
  readonly #maxBytes: number;
  readonly #ended: (error?: string) => void;
  #descriptor: number | undefined;
  #bytes = 0;

  constructor(descriptor: number, maxBytes: number, ended: (error?: string) => void) {
    this.#descriptor = descriptor;
    this.#maxBytes = maxBytes;
    this.#ended = ended;
  }

  get isOpen(): boolean {
    return this.#descriptor !== undefined;
  }

  write(line: RecordingLine): void {
    if (this.#descriptor === undefined) return;
    try {
      this.#bytes += writeSync(this.#descriptor, recordingText(line));
      if (this.#bytes < this.#maxBytes || line.line === 'input') return;
      writeSync(this.#descriptor, recordingText({ line: 'full' }));
      this.#end();
    } catch (error) {
      this.#end(String(error));
    }
  }

  #end(error?: string): void {
    closeSync(this.#descriptor!);
    this.#descriptor = undefined;
    this.#ended(error);
  }
}
