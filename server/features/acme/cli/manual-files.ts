// The files that `akamu cert sign`, `create` and `renew` write.
// Invariant: a key stays with its certificate.

import { errorMessage } from '../../../../core/lib/errors.ts';
import {
  dropPending,
  type NewFile,
  settle,
  writePending,
} from '../../../../io/files/durable-files.ts';
import { readFileBytes } from '../../../../io/files/operator-file.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { PKCS12_NAME } from '../../../cli/output-file.ts';
import { KEY_FORMATS } from '../../ca/authority/leaves/key-formats.ts';
import type { Signed } from '../api/schemas/manual.ts';

/** What a command generates, and where it goes. `name` gives the default file names. */
export function outputOf(values: OptionValues, context: Context, name: string) {
  const given = textOption(values, 'out');
  const keyGiven = textOption(values, 'key-out');
  const implied = PKCS12_NAME.test(given ?? '') ? 'pkcs12' : 'pem';
  const format = KEY_FORMATS.find((each) => each === (textOption(values, 'format') ?? implied));
  if (format === undefined)
    throw new UsageError(`--format must be one of ${KEY_FORMATS.join(', ')}`);
  const keyType = KEY_TYPES.find((each) => each === textOption(values, 'key-type'));
  if (values.has('key-type') && !keyType)
    throw new UsageError(`--key-type must be one of ${KEY_TYPES.join(', ')}`);
  const passwordFile = textOption(values, 'password-file');
  const isPem = format === 'pem';
  if (isPem && passwordFile !== undefined)
    throw new UsageError('--password-file requires --format pkcs12');
  if (!isPem && keyGiven !== undefined)
    throw new UsageError('--key-out does not apply to PKCS#12; use --out');
  const defaultName = `${name.replace(/^[.-]|[^\p{L}\d.@-]/gu, '_')}.${isPem ? 'crt' : 'p12'}`;
  const out = given ?? operatorPath(context, defaultName);
  const keyOut = isPem ? (keyGiven ?? `${stemOf(out)}.key`) : undefined;
  return { format, keyType, out, keyOut, passwordFile };
}

/** The options with which a renewal replaces `file`, and the key in it or beside it. */
export function replacing(values: OptionValues, file: string): OptionValues {
  if (values.has('out')) return values;
  const isPem = (textOption(values, 'format') ?? 'pem') === 'pem';
  if (!isPem) return new Map([...values, ['out', `${stemOf(file)}.p12`]]);
  const hasKey = Buffer.from(readFileBytes(file)).includes('PRIVATE KEY-----');
  return new Map([...(hasKey ? [['key-out', file] as const] : []), ...values, ['out', file]]);
}

function stemOf(path: string): string {
  return path.replace(/\.(?:crt|cer|pem)$/i, '');
}

/** Replaces no file until all are written, so that a key stays with its certificate. */
export function save({ serial }: Signed, files: readonly NewFile[]): void {
  try {
    for (const file of files) writePending(file);
    for (const { path } of files) settle(path);
  } catch (error) {
    for (const { path } of files) dropPending(path);
    const fix = `the certificate was issued; to revoke it, run: akamu revoke ${serial}`;
    throw new OperatorError(`${errorMessage(error)}; ${fix}`, { cause: error });
  }
}
