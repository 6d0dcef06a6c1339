// A TPM 2.0 emulated by swtpm, driven with raw commands (TPM 2.0 Library, Part 3): keys,
// attestations, and signatures.
// Invariant: keys are generated in the TPM and never leave it.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { atExit } from '../../../rig/scope.ts';
import { until } from '../../../rig/until.ts';

export interface TpmKeyHandle {
  readonly handle: number;
  /** TPMT_PUBLIC */
  readonly publicArea: Uint8Array;
}

const COMMAND = { certify: 0x148, createPrimary: 0x131, sign: 0x15d } as const;
const OWNER = 0x4000_0001;
const TPM_RH_NULL = 0x4000_0007;
const ECC = 0x23;
const ECDSA = 0x18;
const SHA256 = 0x0b;
const NULL = 0x10;
const P256 = 0x03;
/** A signing key that is generated in the TPM, cannot leave it, and has an empty password. */
const SIGNS = 0x0004_0072;
/** The key signs only data that the TPM generated itself. */
const RESTRICTED = 0x0001_0000;
const PASSWORD = Buffer.from('400000090000000000', 'hex');
/** TPM_RC_RETRY: the command could not start, and may be retried. */
const BUSY = 0x922;
const TRIES = 200;

export class Tpm {
  readonly #socket: Socket;
  readonly #program: ChildProcess;

  private constructor(socket: Socket, program: ChildProcess) {
    this.#socket = socket;
    this.#program = program;
  }

  /** `home` must be an existing directory. */
  static async open(home: string): Promise<Tpm> {
    const state = join(home, 'state');
    const path = join(home, 'tpm');
    const control = join(home, 'control');
    mkdirSync(state);
    const program = spawn('swtpm', [
      ...['socket', '--tpm2', '--tpmstate', `dir=${state}`, '--terminate'],
      ...['--server', `type=unixio,path=${path}`, '--ctrl', `type=unixio,path=${control}`],
      ...['--flags', 'not-need-init,startup-clear'],
    ]);
    atExit(() => program.kill());
    await until(
      () => existsSync(path),
      () => 'swtpm did not start',
    );
    const socket = connect(path);
    await once(socket, 'connect');
    return new Tpm(socket, program);
  }

  close(): void {
    this.#socket.destroy();
    this.#program.kill();
  }

  /** A P-256 key, either for attestation or for general signing. */
  async createKey(purpose: 'attestations' | 'anything'): Promise<TpmKeyHandle> {
    const isRestricted = purpose === 'attestations';
    const scheme = isRestricted ? u16(ECDSA, SHA256) : u16(NULL);
    const template = Buffer.concat([
      ...[u16(ECC, SHA256), u32(isRestricted ? SIGNS | RESTRICTED : SIGNS), u16(0, NULL), scheme],
      u16(P256, NULL, 0, 0),
    ]);
    const secret = u16(4, 0, 0);
    const rest = [secret, u16(template.length), template, u16(0), u32(0)];
    const answer = await this.#send(COMMAND.createPrimary, [OWNER], rest);
    const length = answer.readUInt16BE(8);
    return { handle: answer.readUInt32BE(0), publicArea: answer.subarray(10, 10 + length) };
  }

  /** Certifies a key, with `extraData`: TPMS_ATTEST and TPMT_SIGNATURE. */
  async certify(
    key: TpmKeyHandle,
    signer: TpmKeyHandle,
    extraData: Uint8Array,
  ): Promise<{ readonly certInfo: Uint8Array; readonly signature: Uint8Array }> {
    const rest = [u16(extraData.length), extraData, u16(NULL)];
    const answer = await this.#send(COMMAND.certify, [key.handle, signer.handle], rest);
    const end = 6 + answer.readUInt16BE(4);
    return {
      certInfo: answer.subarray(6, end),
      signature: answer.subarray(end, 4 + answer.readUInt32BE(0)),
    };
  }

  /** TPMT_SIGNATURE of a SHA-256 digest. */
  async sign({ handle }: TpmKeyHandle, digest: Uint8Array): Promise<Uint8Array> {
    const noTicket = [u16(0x8024), u32(TPM_RH_NULL), u16(0)];
    const rest = [u16(digest.length), digest, u16(ECDSA, SHA256), ...noTicket];
    const answer = await this.#send(COMMAND.sign, [handle], rest);
    return answer.subarray(4, 4 + answer.readUInt32BE(0));
  }

  /** The response after its header: handles, the parameter length and the parameters. */
  async #send(
    command: number,
    handles: readonly number[],
    parameters: readonly Uint8Array[],
  ): Promise<Buffer> {
    const sessions = handles.map(() => PASSWORD);
    const body = Buffer.concat([
      ...handles.map(u32),
      u32(PASSWORD.length * sessions.length),
      ...sessions,
      ...parameters,
    ]);
    const message = Buffer.concat([u16(0x8002), u32(body.length + 10), u32(command), body]);
    for (let tries = 1; ; tries++) {
      const answer = await this.#exchange(message);
      const code = answer.readUInt32BE(6);
      if (code === 0) return answer.subarray(10);
      if (code === BUSY && tries < TRIES) continue;
      throw new Error(`the TPM refuses command 0x${command.toString(16)}: 0x${code.toString(16)}`);
    }
  }

  async #exchange(command: Buffer): Promise<Buffer> {
    this.#socket.write(command);
    let answer = Buffer.alloc(0);
    while (answer.length < 10 || answer.length < answer.readUInt32BE(2)) {
      const [more] = (await once(this.#socket, 'data')) as [Buffer];
      answer = Buffer.concat([answer, more]);
    }
    return answer;
  }
}

function u16(...numbers: readonly number[]): Buffer {
  return Buffer.from(numbers.flatMap((number) => [number >> 8, number & 0xff]));
}

function u32(number: number): Buffer {
  return u16(number >>> 16, number & 0xffff);
}
