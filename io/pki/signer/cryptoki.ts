// The PKCS#11 C interface (Cryptoki 2.40), called through koffi: one logged-in session of one token.
// Invariant: only the token process (token-process.ts) loads this, because every call blocks and a
// faulty module can crash its process. Handles are passed back exactly as they came.

import { ExplainedError } from '../../../core/lib/explanation.ts';
import { trimEnd } from '../../../core/lib/text.ts';
import { block } from '../../block.ts';
import { CKA, CKF, CKR, CKU } from './cryptoki-constants.ts';
import { loadKoffi, loadLibrary, type NativeFunction } from './native-library.ts';
import { TOKEN_FIELDS, type TokenUri } from './token-uri.ts';

/** An object's attributes, by CKA_ number. A number is a CK_ULONG and a string is UTF-8. */
export type Template = readonly (readonly [number, boolean | number | string | Uint8Array])[];

/** The token rejected the PIN. Trying it again could lock the token. */
export class PinRejected extends Error {}

class TokenNotFound extends ExplainedError {}

type ErrorName = keyof typeof CKR;

export class CryptokiError extends Error {
  readonly #code: number;

  constructor(functionName: string, code: number) {
    const name = Object.entries(CKR).find(([, each]) => each === code)?.[0];
    super(`C_${functionName}: CKR_${name ?? `0x${code.toString(16)}`}`);
    this.#code = code;
  }

  is(...names: readonly ErrorName[]): boolean {
    return names.some((name) => CKR[name] === this.#code);
  }
}

const ULONG = 'unsigned long';
const POINTER = 'void *';
const MAX_SLOTS = 1024;
const MAX_SIGNATURE_BYTES = 1024;
const MAX_ATTRIBUTE_BYTES = 16_384;
const MAX_OBJECTS = 10_000;
const OBJECTS_PER_CALL = 32;
const OPEN_ATTEMPTS = 4;
const OPEN_RETRY_MS = 50;
/** Where each selector is in CK_TOKEN_INFO. The flags follow them. */
const INFO = { token: [0, 32], manufacturer: [32, 64], model: [64, 80], serial: [80, 96] } as const;
/** The errors with which modules decline a request that they do not support or permit. */
const REFUSALS: readonly ErrorName[] = [
  'ACTION_PROHIBITED',
  'ARGUMENTS_BAD',
  'ATTRIBUTE_READ_ONLY',
  'ATTRIBUTE_SENSITIVE',
  'ATTRIBUTE_TYPE_INVALID',
  'ATTRIBUTE_VALUE_INVALID',
  'FUNCTION_NOT_SUPPORTED',
  'FUNCTION_REJECTED',
  'SESSION_READ_ONLY',
  'TEMPLATE_INCOMPLETE',
  'TEMPLATE_INCONSISTENT',
  'TOKEN_WRITE_PROTECTED',
  'USER_NOT_LOGGED_IN',
  'USER_TYPE_INVALID',
];

/** Undefined if the module declines the action. A failure, such as a lost connection, throws. */
export function unlessRefused<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (error instanceof CryptokiError && error.is(...REFUSALS)) return undefined;
    throw error;
  }
}

export class Session {
  readonly #c: ReturnType<typeof bind>;
  #handle = 0n;
  /** After it refuses an object, the YubiHSM 2 module deadlocks on any call in that session. */
  #mayDeadlock = false;
  readonly #pin: Buffer | null;
  /** CKA_ALWAYS_AUTHENTICATE, by key. */
  readonly #needsLogin = new Map<bigint, boolean>();

  /** Throws an Error whose message is for the operator. */
  constructor(uri: TokenUri, pin: string | undefined, isWriting: boolean) {
    this.#c = bind(uri.modulePath);
    this.#pin = pin === undefined ? null : Buffer.from(pin);
    for (let attempt = 1; ; attempt++) {
      this.#c.Initialize(words(0, 0, 0, 0, CKF.osLocking, 0));
      try {
        this.#open(uri, pin, isWriting);
        return;
      } catch (error) {
        if (attempt === OPEN_ATTEMPTS || !mayBeBusy(uri, error)) throw error;
      }
      this.#c.Finalize(null);
      block(OPEN_RETRY_MS);
    }
  }

  #open(uri: TokenUri, pin: string | undefined, isWriting: boolean): void {
    const { slot, flags } = this.#findToken(uri);
    const open = (mode: number): bigint => {
      const handle = words(0);
      this.#c.OpenSession(slot, CKF.serialSession | mode, null, null, handle);
      return wordAt(handle);
    };
    // A write-protected token then refuses each write, like any token that can only sign.
    this.#handle = (isWriting ? unlessRefused(() => open(CKF.rwSession)) : undefined) ?? open(0);
    if (pin === undefined && !(flags & CKF.loginRequired)) return;
    checkLogin(pin, flags);
    this.#logIn(CKU.user);
  }

  find(template: Template): readonly bigint[] {
    const batch = Buffer.alloc(8 * OBJECTS_PER_CALL);
    const count = words(0);
    const found: bigint[] = [];
    this.#c.FindObjectsInit(this.#handle, attributes(template), template.length);
    do {
      if (found.length > MAX_OBJECTS)
        throw new ExplainedError({
          problem: `the token has over ${MAX_OBJECTS} objects`,
          fix: 'give Akamu a token of its own',
        });
      this.#c.FindObjects(this.#handle, batch, OBJECTS_PER_CALL, count);
      found.push(...wordsIn(batch, count));
    } while (wordAt(count) > 0);
    this.#c.FindObjectsFinal(this.#handle);
    return found;
  }

  /** Empty if the object has no such attribute. */
  read(object: bigint, type: number): Buffer {
    const value = Buffer.alloc(MAX_ATTRIBUTE_BYTES);
    const attribute = { type, value, length: value.length };
    const length = unlessRefused(() => {
      this.#c.GetAttributeValue(this.#handle, object, attribute, 1);
      return Number(attribute.length);
    });
    return value.subarray(0, length !== undefined && length <= value.length ? length : 0);
  }

  readNumber(object: bigint, type: number): number {
    return Number(wordAt(this.read(object, type)));
  }

  /** If this throws, call nothing but `close`. */
  create(template: Template): bigint {
    const object = words(0);
    try {
      this.#c.CreateObject(this.#handle, attributes(template), template.length, object);
    } catch (error) {
      this.#mayDeadlock = true;
      throw error;
    }
    return wordAt(object);
  }

  destroy(object: bigint): void {
    this.#c.DestroyObject(this.#handle, object);
  }

  generate(mechanism: number, publicKey: Template, privateKey: Template): readonly bigint[] {
    const templates = [publicKey, privateKey].flatMap((each) => [attributes(each), each.length]);
    const pair = [words(0), words(0)];
    this.#c.GenerateKeyPair(this.#handle, words(mechanism, 0, 0), ...templates, ...pair);
    return pair.map((object) => wordAt(object));
  }

  sign(key: bigint, mechanism: number, input: Uint8Array): Buffer {
    const signature = Buffer.alloc(MAX_SIGNATURE_BYTES);
    const length = words(MAX_SIGNATURE_BYTES);
    const isAlways = () => Boolean(this.read(key, CKA.alwaysAuthenticate)[0]);
    const needsLogin = this.#needsLogin.getOrInsertComputed(key, isAlways);
    this.#c.SignInit(this.#handle, words(mechanism, 0, 0), key);
    if (needsLogin) this.#logIn(CKU.contextSpecific);
    this.#c.Sign(this.#handle, input, input.length, signature, length);
    return signature.subarray(0, Number(wordAt(length)));
  }

  /** A YubiHSM 2 has 16 sessions for all its users, and C_Finalize alone does not free one. */
  close(): void {
    try {
      if (!this.#mayDeadlock) this.#c.CloseSession(this.#handle);
    } catch {
      // The token has been removed, or has already dropped the session.
    }
    this.#c.Finalize(null);
  }

  #findToken({ token, slotId }: TokenUri): { readonly slot: bigint; readonly flags: number } {
    const slots = Buffer.alloc(8 * MAX_SLOTS);
    const count = words(MAX_SLOTS);
    this.#c.GetSlotList(1, slots, count);
    const present = wordsIn(slots, count).flatMap((slot) => {
      const info = Buffer.alloc(256);
      try {
        this.#c.GetTokenInfo(slot, info);
      } catch {
        // Another reader may hold a card that this module cannot use.
        return [];
      }
      const text = (field: keyof typeof INFO) =>
        trimEnd(info.toString('utf8', ...INFO[field]), ' \0');
      const flags = Number(info.readBigUInt64LE(INFO.serial[1]));
      return flags & CKF.tokenInitialized ? [{ slot, flags, text }] : [];
    });
    const matching = present.filter(({ slot, text }) => {
      const isNamed = TOKEN_FIELDS.every((field) => (token[field] ?? text(field)) === text(field));
      return isNamed && BigInt(slotId ?? slot) === slot;
    });
    if (matching.length === 1) return matching[0]!;
    if (matching.length > 1)
      throw new ExplainedError({
        problem: 'several tokens match',
        fix: 'add token= or serial= to the URI',
      });
    const labels = present.map(({ text }) => JSON.stringify(text('token'))).join(', ');
    throw new TokenNotFound({
      problem: `the token was not found (present: ${labels || 'none'})`,
      fix: 'connect it, or correct the URI',
    });
  }

  #logIn(userType: number): void {
    try {
      this.#c.Login(this.#handle, userType, this.#pin, this.#pin?.length ?? 0);
    } catch (error) {
      if (!(error instanceof CryptokiError)) throw error;
      if (error.is('PIN_INCORRECT', 'PIN_INVALID', 'PIN_LEN_RANGE', 'PIN_EXPIRED', 'PIN_LOCKED'))
        throw new PinRejected(error.message);
      if (!error.is('USER_ALREADY_LOGGED_IN')) throw error;
    }
  }
}

/**
 * SoftHSM rewrites a token's file at each login, and meanwhile fails other processes like this.
 * Other modules get one attempt, because a failed login may count against the PIN.
 */
function mayBeBusy({ modulePath }: TokenUri, error: unknown): boolean {
  if (!/softhsm/i.test(modulePath)) return false;
  return (
    error instanceof TokenNotFound || (error instanceof CryptokiError && error.is('GENERAL_ERROR'))
  );
}

function checkLogin(pin: string | undefined, flags: number): void {
  if (pin === undefined && !(flags & CKF.pinPad)) {
    throw new ExplainedError({
      problem: 'the token needs a PIN',
      fix: 'add pin-source=/PATH/PIN to the URI',
    });
  }
  if (flags & (CKF.pinFinalTry | CKF.pinLocked)) {
    throw new ExplainedError({
      problem: 'the PIN is locked or has one attempt left',
      fix: "log in with the token's own tools to reset it",
    });
  }
}

/** The functions of a module, by their index in CK_FUNCTION_LIST. Each throws unless CKR_OK. */
function bind(modulePath: string) {
  const koffi = loadKoffi();
  const list = [null];
  try {
    const library = loadLibrary(koffi, modulePath);
    library.func('C_GetFunctionList', ULONG, [koffi.inout(koffi.pointer(POINTER))])(list);
  } catch (error) {
    throw new ExplainedError({
      problem: `cannot load the PKCS#11 module ${modulePath} (${(error as Error).message})`,
      fix: 'check module-path',
    });
  }
  const table = koffi.decode(list[0], 8, koffi.array(POINTER, 60)) as unknown[];
  const template = koffi.pointer(koffi.struct({ type: ULONG, value: POINTER, length: ULONG }));
  const at = (name: string, index: number, ...takes: unknown[]) => {
    const call = koffi.decode(table[index], koffi.proto(ULONG, takes)) as NativeFunction;
    return (...values: unknown[]): void => {
      const code = Number(call(...values));
      if (code !== 0) throw new CryptokiError(name, code);
    };
  };
  return {
    Initialize: at('Initialize', 0, POINTER),
    Finalize: at('Finalize', 1, POINTER),
    GetSlotList: at('GetSlotList', 4, 'uint8', POINTER, POINTER),
    GetTokenInfo: at('GetTokenInfo', 6, ULONG, POINTER),
    OpenSession: at('OpenSession', 12, ULONG, ULONG, POINTER, POINTER, POINTER),
    CloseSession: at('CloseSession', 13, ULONG),
    Login: at('Login', 18, ULONG, ULONG, POINTER, ULONG),
    CreateObject: at('CreateObject', 20, ULONG, template, ULONG, POINTER),
    DestroyObject: at('DestroyObject', 22, ULONG, ULONG),
    GetAttributeValue: at('GetAttributeValue', 24, ULONG, ULONG, koffi.inout(template), ULONG),
    FindObjectsInit: at('FindObjectsInit', 26, ULONG, template, ULONG),
    FindObjects: at('FindObjects', 27, ULONG, POINTER, ULONG, POINTER),
    FindObjectsFinal: at('FindObjectsFinal', 28, ULONG),
    SignInit: at('SignInit', 42, ULONG, POINTER, ULONG),
    Sign: at('Sign', 43, ULONG, POINTER, ULONG, POINTER, POINTER),
    GenerateKeyPair: at(
      'GenerateKeyPair',
      59,
      ULONG,
      POINTER,
      template,
      ULONG,
      template,
      ULONG,
      POINTER,
      POINTER,
    ),
  };
}

function attributes(template: Template): readonly object[] {
  return template.map(([type, given]) => {
    const value =
      typeof given === 'number'
        ? words(given)
        : typeof given === 'boolean'
          ? Buffer.of(Number(given))
          : Buffer.from(given);
    return { type, value, length: value.length };
  });
}

function words(...values: readonly number[]): Buffer {
  return Buffer.from(BigUint64Array.from(values, BigInt).buffer);
}

function wordAt(buffer: Buffer, index = 0): bigint {
  return buffer.readBigUInt64LE(8 * index);
}

function wordsIn(buffer: Buffer, count: Buffer): readonly bigint[] {
  return Array.from({ length: Number(wordAt(count)) }, (_, index) => wordAt(buffer, index));
}
