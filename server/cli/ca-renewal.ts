// `akamu ca renew` and `akamu ca root-list`: signs locally with the root key and sends the result
// to the running server, which replicates it to the other nodes.
// Invariant: the root key never leaves this process.

import { randomBytes } from 'node:crypto';
import { equalBytes } from '../../core/lib/bytes.ts';
import type { CaConfig, Config } from '../../io/config/index.ts';
import { toPem } from '../../io/files/pem.ts';
import { dayOf } from '../../io/printable.ts';
import { readCertFile } from '../ca/checks.ts';
import { CaError, caPaths, type CaConfig as PlainCaConfig } from '../ca/config.ts';
import { replaceFile } from '../ca/durable-files.ts';
import type { LaterFile } from '../ca/maker.ts';
import {
  beginCeremony,
  type Ceremony,
  issuerSerials,
  renewRoot,
  signIssuer,
  signList,
} from '../ca/renewal.ts';
import { implausible } from '../host/build-date.ts';
import { plainConfig } from '../node/authorities.ts';
import type { Issuer } from '../x509/issuer.ts';
import { isInMemory } from '../x509/keys.ts';
import { AdminFailure, askAdmin } from './admin-client.ts';
import { reasonOf, serialOf } from './ca-commands.ts';
import { type Context, type ExitCode, type OptionValues, textOption } from './command.ts';
import { SERIAL_DIGITS } from './found.ts';
import { hostSecret } from './host-key.ts';
import { read, show, withConfig } from './server-command.ts';

interface Renewed {
  readonly ca: string;
  /** Unix ms. */
  readonly notAfterMs: number;
  readonly hasNewKey: boolean;
  /** Set if the root was renewed too: when its previous certificate expires. */
  readonly rootUntilMs?: number;
  /** The file that it was written to, if no server is running. */
  readonly file?: string;
}

/** Signs the next issuing certificate, and renews the root too if it would expire first. */
export function renewCa(values: OptionValues, context: Context): Promise<ExitCode> {
  return withCa('akamu ca renew', values, context, async (setting) => {
    const { config, ca, isDown } = setting;
    const hasNewKey = values.has('new-key');
    const door = { nowMs: Date.now(), random: (length: number) => randomBytes(length) };
    const clock = implausible(door.nowMs);
    if (clock !== undefined) throw new AdminFailure(`${clock}; correct the clock and try again`);
    const plain = plainConfig(config, ca);
    if (hasNewKey) requireHeirs(plain, isDown);
    const endsMs = setting.ceremony.root.certificate.notAfterMs;
    const { ceremony, pem: root } = renewRoot(setting.ceremony, plain, door);
    const { pem, key, notAfterMs } = signIssuer(ceremony, plain, door, hasNewKey);
    const list = signList(ceremony, door.nowMs);
    const isRoot = root !== undefined;
    const renewed = { ca: ca.id, notAfterMs, hasNewKey, ...(isRoot && { rootUntilMs: endsMs }) };
    const { rootCert } = caPaths(plain);
    if (isRoot && hasKeyOf(rootCert, ceremony.root)) replaceFile(rootCert, root);
    if (isDown) {
      const file = writeFiles(plain, ceremony, pem, list);
      show<Renewed>(values, context, { ...renewed, file }, renewedText);
      return;
    }
    if (isRoot) await hand(config, ca, { pem: root });
    await hand(config, ca, { pem, ...(key !== undefined && { key }) });
    await hand(config, ca, { pem: list });
    show<Renewed>(values, context, renewed, renewedText);
  });
}

/** Several CAs may share a folder, so the root file there may belong to another one. */
function hasKeyOf(rootCert: string, { certificate }: Issuer): boolean {
  const there = readCertFile('root certificate file', rootCert)?.certificates ?? [];
  return there.some(({ spki }) => equalBytes(spki, certificate.spki));
}

/** A new key has its own CRL, which must be served somewhere. */
function requireHeirs({ crlUrl, heirAddresses }: PlainCaConfig, isDown: boolean): void {
  if (isDown) {
    throw new AdminFailure('--new-key needs a running server; start it first');
  }
  if (crlUrl === undefined || heirAddresses?.('').crlUrl !== undefined) return;
  throw new AdminFailure(
    'crl_url points to another server, which would need a second CRL for the new key; omit ' +
      '--new-key, or serve that URL from Akamu (see docs/revocation.md)',
  );
}

/** Writes the new certificate where the next start will find it, and returns the path. */
function writeFiles(plain: PlainCaConfig, ceremony: Ceremony, pem: string, list: string): string {
  const { cert, key } = caPaths(plain);
  const { issuer, above } = ceremony.whole.files;
  const kept = key === cert && isInMemory(issuer.key) ? issuer.key.toPem() : '';
  const rest = above.map(({ der }) => toPem('CERTIFICATE', der));
  replaceFile(cert, [kept, pem, ...rest, list].join(''));
  return cert;
}

/** Signs the root's next CRL. */
export function renewRootList(values: OptionValues, context: Context): Promise<ExitCode> {
  const command = 'akamu ca root-list';
  return withCa(command, values, context, async ({ config, ca, ceremony, isDown, issuers }) => {
    if (isDown) throw new AdminFailure('publishing the CRL needs a running server; start it first');
    const text = textOption(values, 'revoke');
    const given = text === undefined ? undefined : serialOf(text);
    if (text !== undefined && given === undefined) {
      throw new AdminFailure(
        '--revoke must be a hex serial number, as printed by openssl x509 -serial',
      );
    }
    const isPart = (given?.length ?? 0) >= SERIAL_DIGITS;
    const serial = (isPart ? issuers.find((each) => each.startsWith(given!)) : undefined) ?? given;
    const reason = reasonOf(textOption(values, 'reason') ?? 'cACompromise');
    if (typeof reason === 'string') throw new AdminFailure(reason);
    const nowMs = Date.now();
    const revoked = serial === undefined ? [] : [{ serial, atMs: nowMs, reason }];
    await hand(config, ca, { pem: signList(ceremony, nowMs, revoked) });
    const before = ceremony.whole.files.rootList?.revoked ?? [];
    const serials = [...new Set([...before, ...revoked].map((entry) => entry.serial))];
    show(values, context, { ca: ca.id, revoked: serials }, (answer) => {
      const what = answer.revoked.length === 0 ? 'none' : answer.revoked.join(', ');
      return `published a new root CRL for CA ${answer.ca}; revoked: ${what}\n`;
    });
    if (serial === undefined || issuers.includes(serial)) return;
    // The serial may belong to another CA under the same root that this node does not know.
    const own = issuers.join(', ');
    context.tell(
      `warning: ${serial} is not an intermediate certificate of CA ${ca.id}, which has: ${own}\n`,
    );
  });
}

interface Setting {
  readonly config: Config;
  readonly ca: CaConfig;
  readonly ceremony: Ceremony;
  /** True if no server is running. */
  readonly isDown: boolean;
  /** Serial numbers of the CA's known issuing certificates. */
  readonly issuers: readonly string[];
}

function withCa(
  command: string,
  values: OptionValues,
  context: Context,
  run: (setting: Setting) => Promise<void>,
): Promise<ExitCode> {
  return withConfig(command, values, context, async (config) => {
    const id = textOption(values, 'ca');
    const ca = config.ca.find((each) => (id === undefined ? each.isDefault : each.id === id));
    if (ca === undefined) throw new AdminFailure(`no CA with the ID "${id}" in the config file`);
    const later = await laterFiles(config, ca);
    try {
      const rootKeyFile = textOption(values, 'root-key') ?? ca.rootKeyFile;
      const plain = plainConfig(config, ca);
      const ceremony = beginCeremony(plain, rootKeyFile, later ?? [], hostSecret(config));
      const issuers = issuerSerials(plain, later ?? []);
      await run({ config, ca, ceremony, isDown: later === undefined, issuers });
    } catch (error) {
      if (error instanceof CaError) throw new AdminFailure(error.message);
      throw error;
    }
  });
}

/** Previously signed certificates and CRLs; undefined if no server is running. */
async function laterFiles(config: Config, { id }: CaConfig): Promise<LaterFile[] | undefined> {
  try {
    const answer = await askAdmin(config, 'GET', `/admin/ca/${encodeURIComponent(id)}/files`);
    return read<{ files: LaterFile[] }>(answer, 'files').files;
  } catch (error) {
    if (error instanceof AdminFailure && error.isDown) return undefined;
    throw error;
  }
}

async function hand(
  config: Config,
  { id }: CaConfig,
  file: { readonly pem: string; readonly key?: string },
): Promise<void> {
  read(await askAdmin(config, 'POST', `/admin/ca/${encodeURIComponent(id)}/files`, file), 'file');
}

function renewedText({ ca, notAfterMs, hasNewKey, rootUntilMs, file }: Renewed): string {
  const what =
    `${hasNewKey ? 'a new key and ' : ''}a new intermediate certificate, valid until ` +
    `${dayOf(notAfterMs)}`;
  const when = hasNewKey ? 'in two minutes' : 'shortly';
  const next =
    file === undefined
      ? `all nodes will start using it ${when}`
      : `saved to ${file}: start the server, and copy the file to the other nodes`;
  const lines = [`CA ${ca} has ${what}; ${next}`];
  if (rootUntilMs !== undefined) {
    const by = `by ${dayOf(rootUntilMs)}`;
    lines.push(`the root certificate was renewed too: clients must install it from /ca/root ${by}`);
  }
  return `${lines.join('\n')}\n`;
}
