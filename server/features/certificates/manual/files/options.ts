// Reads the options of `akamu cert create` and `renew` that say what to generate, and where it goes.

import { KEY_TYPES } from '../../../../../io/pki/x509/key-type.ts';
import { KEY_FORMATS } from '../../../../ca/leaves/key-formats.ts';
import { requireChoice } from '../../../../cli/choice.ts';
import { type OptionValues, textOption, UsageError } from '../../../../cli/command.ts';
import { PKCS12_NAME } from '../../../../cli/output-file.ts';

export type KeyOptions = Readonly<ReturnType<typeof keyOptionsOf>>;

/** `defaultOut` is the file for a PEM certificate. */
export function keyOptionsOf(values: OptionValues, defaultOut: string) {
  const given = textOption(values, 'out');
  const keyOut = textOption(values, 'key-out');
  const implied = PKCS12_NAME.test(given ?? '') ? 'pkcs12' : 'pem';
  const format = requireChoice('format', textOption(values, 'format') ?? implied, KEY_FORMATS);
  const type = textOption(values, 'key-type');
  const keyType = type === undefined ? undefined : requireChoice('key-type', type, KEY_TYPES);
  const passwordFile = textOption(values, 'password-file');
  const isPem = format === 'pem';
  if (isPem && passwordFile !== undefined)
    throw new UsageError('--password-file requires --format pkcs12');
  if (!isPem && keyOut !== undefined)
    throw new UsageError({ problem: '--key-out does not apply to PKCS#12', fix: 'use --out' });
  const out = given ?? (isPem ? defaultOut : withExtension(defaultOut, 'p12'));
  return {
    format,
    keyType,
    out,
    isOutGiven: given !== undefined,
    defaultOut,
    keyOut,
    passwordFile,
  };
}

export function fileNameFor(name: string): string {
  return `${name.replace(/^[.-]|[^\p{L}\d.@-]/gu, '_')}.crt`;
}

export function defaultKeyPath(out: string): string {
  return withExtension(out, 'key');
}

function withExtension(path: string, extension: string): string {
  return `${path.replace(/\.(?:crt|cer|pem)$/i, '')}.${extension}`;
}
