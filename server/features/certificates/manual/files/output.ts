// The files that `akamu cert sign`, `create` and `renew` write.
// Invariant: a key stays with its certificate, and a file that first gains a key becomes private.

import { type Explanation, explainError, withAdvice } from '../../../../../core/lib/explanation.ts';
import { hasHardLinks, isSamePath } from '../../../../../io/files/links.ts';
import { type Replacement, replaceFiles } from '../../../../../io/files/replace.ts';
import { OperatorError } from '../../../../../io/operator-error.ts';
import { hasAnyKey } from '../../../../../io/pki/credential-file.ts';
import { fromPem } from '../../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../../io/pki/x509/certificate.ts';
import { toPkcs12 } from '../../../../ca/leaves/key-bundle.ts';
import type { KeyFormat } from '../../../../ca/leaves/key-formats.ts';
import type { Context, OptionValues } from '../../../../cli/command.ts';
import {
  readReplacedFile,
  requireFittingName,
  requireNotCaFile,
  requireNotKeyFile,
  requireWritable,
} from '../../../../cli/output-file.ts';
import { warn, warnIfGiven } from '../../../../cli/server-command.ts';
import type { Config } from '../../../../config/config.ts';
import type { Signed } from '../schemas.ts';
import { possibleKeysOf } from './contents.ts';
import { defaultKeyPath, type KeyOptions } from './options.ts';

export interface Issued extends Pick<Signed, 'serial' | 'names' | 'chainPem' | 'rootPem'> {
  /** Absent if a CSR was signed. */
  readonly keyPem?: string;
}

/** A file that is chosen before issuance, and filled afterwards. */
export interface Target {
  readonly path: string;
  /** A file that is edited keeps its encoding. */
  readonly isDer?: boolean;
  readonly fill: (issued: Issued) => Replacement;
}

export interface Output {
  readonly certificate: Target;
  /** Absent unless the key has a file of its own. */
  readonly key?: Target;
  readonly warning?: Explanation;
}

export function pemOutput({
  out,
  keyOut = defaultKeyPath(out),
}: Pick<KeyOptions, 'out' | 'keyOut'>): Output {
  if (!isSamePath(keyOut, out)) return { certificate: chainFile(out), key: keyFile(keyOut) };
  requireFittingName(out);
  return { certificate: secretFile(out, ({ chainPem, keyPem }) => chainPem + keyPem) };
}

export function pkcs12Output(
  out: string,
  format: Exclude<KeyFormat, 'pem'>,
  password: string,
): Output {
  const pack = (issued: Issued) => toPkcs12({ keyPem: issued.keyPem! }, issued, format, password);
  return { certificate: secretFile(out, pack) };
}

export function chainFile(path: string): Target {
  requireFittingName(path);
  requireNotKeyFile(path);
  return { path, fill: (issued) => ({ path, content: issued.chainPem + keyToKeep(path, issued) }) };
}

/** A signed CSR is useless without its key, which may be in the file that is replaced. */
function keyToKeep(path: string, { chainPem, keyPem }: Issued): string {
  if (keyPem !== undefined) return '';
  const file = readReplacedFile(path);
  if (!file?.isPem) return '';
  const [key] = possibleKeysOf(parseCertificate(fromPem(chainPem)[0]!.der), file);
  return key === undefined ? '' : `${key.source}\n`;
}

export function keyFile(path: string): Target {
  requireFittingName(path);
  return secretFile(path, ({ keyPem }) => keyPem!);
}

/** Call before anything is issued. */
export function checkOutput(
  output: Output,
  values: OptionValues,
  context: Context,
  config: Config,
): void {
  for (const { path, isDer } of targetsOf(output)) {
    requireNotCaFile(path, config);
    requireWritable(path, values);
    if (hasHardLinks(path)) warn(context, `${path} has hard links, which keep the old contents`);
    if (isDer) warnIfGiven(values, context, ['format'], `${path} stays in DER format`);
  }
  if (output.warning !== undefined) warn(context, output.warning);
}

export function writesTo(output: Output, file: string): boolean {
  return targetsOf(output).some(({ path }) => isSamePath(path, file));
}

function targetsOf({ certificate, key }: Output): readonly Target[] {
  return key === undefined ? [certificate] : [certificate, key];
}

export function save(output: Output, issued: Issued): void {
  try {
    replaceFiles(...targetsOf(output).map(({ fill }) => fill(issued)));
  } catch (error) {
    throw new OperatorError(
      withAdvice(explainError(error), {
        fix: 'the certificate was issued; to revoke it, run',
        command: `akamu revoke ${issued.serial}`,
      }),
      { cause: error },
    );
  }
}

function secretFile(path: string, contentOf: (issued: Issued) => Replacement['content']): Target {
  const fill = (issued: Issued): Replacement => {
    const old = readReplacedFile(path);
    return { path, content: contentOf(issued), becomesPrivate: !old || !hasAnyKey(old) };
  };
  return { path, fill };
}
