// The PKCS#11 C interface (Cryptoki 2.40), called through koffi: one logged-in session of one token.
// Invariant: only the token process (token-process.ts) loads this, because every call blocks and a
// faulty module can crash its process. Handles are passed back exactly as they came.

import { createRequire } from 'node:module';
import { endianness } from 'node:os';
import { trimEnd } from '../../../core/lib/text.ts';
import { TOKEN_FIELDS, type TokenUri } from './token-uri.ts';

/** An object's attributes, by CKA_ number. A number is a CK_ULONG and a string is UTF-8. */
export type Template = readonly (readonly [number, boolean | number | string | Uint8Array])[];

/** The token rejected the PIN. Trying it again could lock the token. */
export class PinRejected extends Error {}

type Call = (...values: unknown[]) => number | bigint;

/** The part of koffi that is used. Its own types are absent where it is not installed. */
interface Koffi {
  load(
    path: string,
    options: object,
  ): { func(name: string, result: string, takes: unknown[]): Call };
  struct(members: object): unknown;
  pointer(type: unknown): unknown;
  inout(type: unknown): unknown;
  array(type: unknown, length: number): unknown;
  proto(result: string, takes: unknown[]): unknown;
  decode(pointer: unknown, ...where: unknown[]): unknown;
}

const [ULONG, POINTER] = ['unsigned long', 'void *'];
const MAX_SLOTS = 1024;
const MAX_SIGNATURE_BYTES = 1024;
const MAX_ATTRIBUTE_BYTES = 4096;
/** Where each selector is in CK_TOKEN_INFO. The flags follow them. */
const INFO = { token: [0, 32], manufacturer: [32, 64], model: [64, 80], serial: [80, 96] } as const;
const CKF = {
  rwSession: 2,
  serialSession: 4,
  osLocking: 2,
  loginRequired: 4,
  tokenInitialized: 0x400,
  pinPad: 0x100,
  pinFinalTry: 0x20000,
  pinLocked: 0x40000,
};
const CKU_USER = 1;
const ERRORS: { readonly [code: number]: string } = {
  2: 'HOST_MEMORY',
  3: 'SLOT_ID_INVALID',
  5: 'GENERAL_ERROR',
  6: 'FUNCTION_FAILED',
  7: 'ARGUMENTS_BAD',
  18: 'ATTRIBUTE_TYPE_INVALID',
  19: 'ATTRIBUTE_VALUE_INVALID',
  33: 'DATA_LEN_RANGE',
  48: 'DEVICE_ERROR',
  49: 'DEVICE_MEMORY',
  50: 'DEVICE_REMOVED',
  84: 'FUNCTION_NOT_SUPPORTED',
  104: 'KEY_FUNCTION_NOT_PERMITTED',
  112: 'MECHANISM_INVALID',
  130: 'OBJECT_HANDLE_INVALID',
  160: 'PIN_INCORRECT',
  161: 'PIN_INVALID',
  162: 'PIN_LEN_RANGE',
  163: 'PIN_EXPIRED',
  164: 'PIN_LOCKED',
  179: 'SESSION_HANDLE_INVALID',
  208: 'TEMPLATE_INCOMPLETE',
  209: 'TEMPLATE_INCONSISTENT',
  224: 'TOKEN_NOT_PRESENT',
  226: 'TOKEN_WRITE_PROTECTED',
  256: 'USER_ALREADY_LOGGED_IN',
  257: 'USER_NOT_LOGGED_IN',
};

/** koffi unloads a library once it is garbage-collected, even while its functions are in use. */
const libraries: object[] = [];

export class Session {
  readonly #c: ReturnType<typeof bind>;
  readonly #handle: bigint;

  /** Throws an Error whose message is for the operator. */
  constructor(uri: TokenUri, pin: string | undefined, isWriting: boolean) {
    this.#c = bind(uri.modulePath);
    this.#c.Initialize(words(0, 0, 0, 0, CKF.osLocking, 0));
    const { slot, flags } = this.#findToken(uri);
    const handle = words(0);
    this.#c.OpenSession(
      slot,
      CKF.serialSession | (isWriting ? CKF.rwSession : 0),
      null,
      null,
      handle,
    );
    this.#handle = wordAt(handle);
    if (pin !== undefined || flags & CKF.loginRequired) this.#logIn(pin, flags);
  }

  /** Up to two matching objects, which is enough to tell whether a match is unique. */
  find(template: Template): readonly bigint[] {
    const [found, count] = [words(0, 0), words(0)];
    this.#c.FindObjectsInit(this.#handle, attributes(template), template.length);
    this.#c.FindObjects(this.#handle, found, 2, count);
    this.#c.FindObjectsFinal(this.#handle);
    return wordsIn(found, count);
  }

  read(object: bigint, type: number): Buffer {
    const value = Buffer.alloc(MAX_ATTRIBUTE_BYTES);
    const attribute = { type, value, length: value.length };
    this.#c.GetAttributeValue(this.#handle, object, attribute, 1);
    return value.subarray(0, Number(attribute.length));
  }

  readNumber(object: bigint, type: number): number {
    return Number(wordAt(this.read(object, type)));
  }

  create(template: Template): void {
    this.#c.CreateObject(this.#handle, attributes(template), template.length, words(0));
  }

  generate(mechanism: number, publicKey: Template, privateKey: Template): void {
    const templates = [publicKey, privateKey].flatMap((each) => [attributes(each), each.length]);
    this.#c.GenerateKeyPair(this.#handle, words(mechanism, 0, 0), ...templates, words(0), words(0));
  }

  sign(key: bigint, mechanism: number, input: Uint8Array): Buffer {
    const [signature, length] = [Buffer.alloc(MAX_SIGNATURE_BYTES), words(MAX_SIGNATURE_BYTES)];
    this.#c.SignInit(this.#handle, words(mechanism, 0, 0), key);
    this.#c.Sign(this.#handle, input, input.length, signature, length);
    return signature.subarray(0, Number(wordAt(length)));
  }

  close(): void {
    this.#c.Finalize(null);
  }

  #findToken({ token, slotId }: TokenUri): { readonly slot: bigint; readonly flags: number } {
    const [slots, count] = [Buffer.alloc(8 * MAX_SLOTS), words(MAX_SLOTS)];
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
      throw new Error('several tokens match; add token= or serial= to the URI');
    const labels = present.map(({ text }) => JSON.stringify(text('token'))).join(', ');
    throw new Error(
      `the token was not found (present: ${labels || 'none'}); connect it, or correct the URI`,
    );
  }

  #logIn(pin: string | undefined, flags: number): void {
    if (pin === undefined && !(flags & CKF.pinPad)) {
      throw new Error('the token needs a PIN; add pin-source=/PATH/PIN to the URI');
    }
    // A service that restarts with a wrong PIN must not use up the last attempt.
    if (flags & (CKF.pinFinalTry | CKF.pinLocked)) {
      throw new Error(
        "the PIN is locked or has one attempt left; log in with the token's own tools to reset it",
      );
    }
    const bytes = pin === undefined ? null : Buffer.from(pin);
    try {
      this.#c.Login(this.#handle, CKU_USER, bytes, bytes?.length ?? 0);
    } catch (error) {
      const { message } = error as Error;
      if (message.includes('CKR_PIN_'))
        throw new PinRejected(
          `the token rejected the PIN (${message}); correct the pin-source file`,
        );
      if (!message.includes('CKR_USER_ALREADY_LOGGED_IN')) throw error;
    }
  }
}

/** The functions of a module, by their index in CK_FUNCTION_LIST. Each throws unless CKR_OK. */
function bind(modulePath: string) {
  const koffi = loadKoffi();
  const list = [null];
  try {
    // Without `deep`, the module would bind to the OpenSSL inside Node.js instead of its own.
    const library = koffi.load(modulePath, { deep: true });
    libraries.push(library);
    library.func('C_GetFunctionList', ULONG, [koffi.inout(koffi.pointer(POINTER))])(list);
  } catch (error) {
    throw new Error(
      `cannot load the PKCS#11 module ${modulePath} (${(error as Error).message}); check module-path`,
    );
  }
  const table = koffi.decode(list[0], 8, koffi.array(POINTER, 60)) as unknown[];
  const template = koffi.pointer(koffi.struct({ type: ULONG, value: POINTER, length: ULONG }));
  const at = (name: string, index: number, ...takes: unknown[]) => {
    const call = koffi.decode(table[index], koffi.proto(ULONG, takes)) as Call;
    return (...values: unknown[]): void => {
      const code = Number(call(...values));
      if (code !== 0) throw new Error(`C_${name}: CKR_${ERRORS[code] ?? `0x${code.toString(16)}`}`);
    };
  };
  return {
    Initialize: at('Initialize', 0, POINTER),
    Finalize: at('Finalize', 1, POINTER),
    GetSlotList: at('GetSlotList', 4, 'uint8', POINTER, POINTER),
    GetTokenInfo: at('GetTokenInfo', 6, ULONG, POINTER),
    OpenSession: at('OpenSession', 12, ULONG, ULONG, POINTER, POINTER, POINTER),
    Login: at('Login', 18, ULONG, ULONG, POINTER, ULONG),
    CreateObject: at('CreateObject', 20, ULONG, template, ULONG, POINTER),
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

function loadKoffi(): Koffi {
  // The structures here assume 8-byte little-endian words without packing.
  if (process.platform === 'win32' || !process.arch.includes('64') || endianness() !== 'LE') {
    throw new Error('PKCS#11 needs a 64-bit little-endian Unix system; use an encrypted key file');
  }
  try {
    return createRequire(import.meta.url)('koffi');
  } catch {
    throw new Error(
      'PKCS#11 needs the optional package koffi; reinstall Akamu without --omit=optional',
    );
  }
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
