// Reads an issuance log's trust anchor from a file that the CA's operators give to auditors.
// Invariant: the anchor never comes from the log itself.

import { resolve } from 'node:path';
import { withContext } from '../../../../core/lib/explanation.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { explainReading } from '../../../../io/pki/x509/refusal.ts';
import { shellWord } from '../../../../io/printable.ts';
import { readCertFile } from '../../../ca/files/read.ts';
import { type Context, type OptionValues, operatorPath, textOption } from '../../../cli/command.ts';
import { type LogAuthority, readLogAuthority } from '../authority-certificate.ts';

const USUAL = 'log-anchor.pem';

export function anchorFile(values: OptionValues, context: Context): string {
  return textOption(values, 'anchor') ?? operatorPath(context, USUAL);
}

/** Throws an OperatorError that says how to get one. */
export function readAnchor(file: string): LogAuthority {
  const certificate = readCertFile('the anchor', file)?.certificates[0];
  if (certificate === undefined) {
    const lines = [
      `${resolve(file)} does not exist.`,
      "Get the log's trust anchor certificate from the CA's operators.",
      'It is served at /ca/log/anchor, and the server logs its fingerprint at every',
      'start (mtc: opened). Compare that with the fingerprint of your copy:',
      `  openssl x509 -noout -fingerprint -sha256 -in ${shellWord(file)}`,
    ];
    throw new OperatorError(lines.join('\n'));
  }
  const reading = readLogAuthority(certificate.der);
  if (reading.ok) return reading.value;
  throw new OperatorError(withContext(file, explainReading(reading)));
}
