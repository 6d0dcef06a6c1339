// The calls that a session makes to a PKCS#11 module, which is a script here.

import { Module } from 'node:module';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withStub } from '../../testing/builtin-stub.ts';
import { PinRejected, Session } from './cryptoki.ts';
import { CKF, CKR } from './cryptoki-constants.ts';
import type { TokenUri } from './token-uri.ts';

interface Script {
  readonly uri?: Partial<TokenUri>;
  readonly pin?: string | undefined;
  /** The flags of each slot's token. */
  readonly slots?: readonly number[];
  /** By function, the error of its first calls. */
  readonly errors?: Readonly<Record<string, readonly (keyof typeof CKR)[]>>;
  readonly objects?: number;
  readonly attributeBytes?: number;
}

const FUNCTIONS: Readonly<Record<number, string>> = {
  0: 'Initialize',
  1: 'Finalize',
  4: 'GetSlotList',
  6: 'GetTokenInfo',
  12: 'OpenSession',
  13: 'CloseSession',
  18: 'Login',
  20: 'CreateObject',
  24: 'GetAttributeValue',
  27: 'FindObjects',
  28: 'FindObjectsFinal',
};
const READY = CKF.tokenInitialized | CKF.loginRequired;

/** Returns the names of the calls, followed by the error if there was one. */
async function run(script: Script, use = (_: Session): void => {}): Promise<string> {
  const { slots = [READY], attributeBytes = 0 } = script;
  const errors = structuredClone(script.errors ?? {}) as Record<string, (keyof typeof CKR)[]>;
  let objects = script.objects ?? 0;
  const calls: string[] = [];
  const effects: Record<string, (...values: never[]) => unknown> = {
    GetSlotList: (_, list: Buffer, count: Buffer) => {
      for (const at of slots.keys()) list.writeUInt32LE(at, 8 * at);
      count.writeUInt32LE(slots.length);
    },
    GetTokenInfo: (slot: bigint, info: Buffer) => info.writeUInt32LE(slots[Number(slot)]!, 96),
    GetAttributeValue: (_, __, attribute: { length: number }) =>
      (attribute.length = attributeBytes),
    FindObjects: (_, __, max: number, count: Buffer) => {
      count.writeUInt32LE(Math.min(max, objects));
      objects -= Math.min(max, objects);
    },
  };
  const bind =
    (name = 'Other') =>
    (...values: never[]) => {
      calls.push(name);
      effects[name]?.(...values);
      const error = errors[name]?.shift();
      return error ? CKR[error] : 0;
    };
  const none = () => 0;
  const koffi = {
    ...Object.fromEntries(
      ['struct', 'pointer', 'inout', 'array', 'proto'].map((name) => [name, none]),
    ),
    load: () => ({ func: () => none }),
    decode: (index: number | null) =>
      index === null ? [...Array(60).keys()] : bind(FUNCTIONS[index]),
  };
  const uri = { modulePath: '/module.so', token: {}, ...script.uri } as TokenUri;
  const open = () => use(new Session(uri, 'pin' in script ? script.pin : '1234', true));
  await withStub(Module.prototype, 'require', (() => koffi) as never, () =>
    withStub(Atomics, 'wait', (() => calls.push('pause')) as never, open),
  ).catch((error) => calls.push(error instanceof PinRejected ? 'PinRejected' : error.message));
  return calls.join(' ');
}

test('a session opens on exactly one token, and logs in only if that is needed and safe', async () => {
  const softHsm = { modulePath: '/libsofthsm2.so' };
  const busy = (count: number) => ({ Login: Array(count).fill('GENERAL_ERROR') });
  const cases: readonly (readonly [Script, RegExp])[] = [
    [{}, /^Initialize GetSlotList GetTokenInfo OpenSession Login$/],
    [{ slots: [READY, READY] }, /several tokens match/],
    [{ slots: [READY, READY], uri: { slotId: '1' } }, /Login$/],
    [{ slots: [READY, 0] }, /Login$/],
    [{ slots: [READY, READY], errors: { GetTokenInfo: ['DEVICE_ERROR'] } }, /Login$/],
    [{ slots: [] }, /^Initialize GetSlotList the token was not found/],
    [{ slots: [CKF.tokenInitialized], pin: undefined }, /OpenSession$/],
    [{ pin: undefined }, /OpenSession the token needs a PIN/],
    [{ slots: [READY | CKF.pinPad], pin: undefined }, /Login$/],
    [{ slots: [READY | CKF.pinFinalTry] }, /OpenSession the PIN is locked/],
    [{ errors: { OpenSession: ['TOKEN_WRITE_PROTECTED'] } }, /OpenSession OpenSession Login$/],
    [{ errors: { OpenSession: ['DEVICE_ERROR'] } }, /CKR_DEVICE_ERROR$/],
    [{ errors: { Login: ['USER_ALREADY_LOGGED_IN'] } }, /Login$/],
    [{ errors: { Login: ['PIN_EXPIRED'] } }, /PinRejected$/],
    [{ errors: busy(1) }, /CKR_GENERAL_ERROR$/],
    [{ errors: busy(3), uri: softHsm }, /^(Initialize [\w ]+?Login Finalize pause ){3}.*Login$/],
    [{ errors: busy(4), uri: softHsm }, /CKR_GENERAL_ERROR$/],
  ];
  for (const [script, calls] of cases) assert.match(await run(script), calls);
});

test('searches and attributes are bounded', async () => {
  const count = (session: Session) => assert.is(session.find([]).length, 10_000);
  assert.match(await run({ objects: 10_000 }, count), /FindObjectsFinal$/);
  assert.match(await run({ objects: 10_001 }, count), 'over 10000 objects');
  const lengths: number[] = [];
  for (const attributeBytes of [16_384, 16_385])
    await run({ attributeBytes }, (session) => lengths.push(session.read(1n, 0).length));
  assert.equal(lengths, [16_384, 0]);
});

test('a session is closed, unless a refused object may have made that deadlock', async () => {
  const createAndClose = (session: Session) => {
    try {
      session.create([]);
    } finally {
      session.close();
    }
  };
  const ending = (errors: Script['errors'] & {}) => run({ errors }, createAndClose);
  assert.match(await ending({ CloseSession: ['DEVICE_REMOVED'] }), /CloseSession Finalize$/);
  assert.match(await ending({ CreateObject: ['ARGUMENTS_BAD'] }), /CreateObject Finalize C_Create/);
});

test.run();
