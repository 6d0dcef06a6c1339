// OpenSSL and Java check certificates by OCSP (RFC 6960), at the URL in each certificate.
// Invariant: every verdict comes from the external program.

import { readFileSync, writeFileSync } from 'node:fs';
import { freeStablePorts } from '../../rig/ports.ts';
import { JAVA_OPTIONS } from '../checks/java.ts';
import { Lego } from '../clients/lego.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const PLAIN = 'the listener of one server is asked, without a balancer';

export const OCSP_SCENARIOS: readonly Scenario[] = [
  {
    title: 'OpenSSL and Java check revocation by OCSP',
    programs: ['lego', 'openssl', 'java'],
    oneServer: PLAIN,
    play: (fixture) => queryResponder(fixture, 'ec:P-256'),
  },
  {
    title: 'OCSP also works for a CA with an RSA key',
    programs: ['lego', 'openssl', 'java'],
    oneServer: PLAIN,
    play: (fixture) => queryResponder(fixture, 'rsa:2048'),
  },
];

/**
 * Runs Java's default checker, which tries OCSP first. Then runs it without CRLs for the leaf only,
 * because the root publishes only CRLs.
 */
const CHECKER = `
import java.io.FileInputStream;
import java.security.cert.*;
import java.util.*;
public class Ocsp {
  public static void main(String[] files) throws Exception {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    Certificate root = factory.generateCertificate(new FileInputStream(files[0]));
    for (String file : List.of(files).subList(1, files.length)) {
      List<Certificate> chain = new ArrayList<>(factory.generateCertificates(new FileInputStream(file)));
      for (boolean isStrict : new boolean[] {false, true}) {
        CertPathValidator validator = CertPathValidator.getInstance("PKIX");
        PKIXRevocationChecker checker = (PKIXRevocationChecker) validator.getRevocationChecker();
        if (isStrict) checker.setOptions(EnumSet.of(
          PKIXRevocationChecker.Option.NO_FALLBACK, PKIXRevocationChecker.Option.ONLY_END_ENTITY));
        PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor((X509Certificate) root, null)));
        parameters.addCertPathChecker(checker);
        try {
          validator.validate(factory.generateCertPath(chain), parameters);
          System.out.println("good");
        } catch (CertPathValidatorException error) {
          System.out.println(error.getReason() + " " + error.getMessage());
        }
      }
    }
  }
}`;

async function queryResponder(fixture: Fixture, caKeyType: string): Promise<void> {
  const [plainPort = 0] = await freeStablePorts(1);
  const url = `http://127.0.0.1:${plainPort}/ca/ocsp`;
  const akamu = await fixture.server({ plainPort, ocspUrl: url, caKeyType });
  const lego = new Lego(fixture, akamu);
  const good = fixture.host('good');
  const revoked = fixture.host('revoked');
  for (const name of [good, revoked]) await lego.run([name], 'http-01', [], 'run');
  const files = [good, revoked].map((name) => lego.issued(name).chainFile);
  const { issuerFile, rootFile } = akamu;
  // A client that queried earlier must see the change too.
  for (const file of files) {
    expect('the status before', await ocspStatus({ url, issuerFile, rootFile, file }), 'good');
  }
  await lego.run([revoked], 'http-01', [], 'revoke', '--keep');
  expect(
    'of the good one',
    await ocspStatus({ url, issuerFile, rootFile, file: files[0]! }),
    'good',
  );
  const status = await ocspStatus({ url, issuerFile, rootFile, file: files[1]! });
  expect('of the revoked one', status, 'revoked');

  const source = fixture.path('Ocsp.java');
  writeFileSync(source, CHECKER);
  const java = [...JAVA_OPTIONS, source, rootFile, ...files];
  const output = (await succeed('java', java)).trim().split('\n');
  expect(
    'what Java says',
    output.map((line) => line.split(' ')[0]),
    [...['good', 'good'], ...['REVOKED', 'REVOKED']],
  );
}

interface Question {
  readonly url: string;
  readonly issuerFile: string;
  readonly rootFile: string;
  /** PEM of the certificate. */
  readonly file: string;
}

/** The status that `openssl ocsp` receives and verifies, with a nonce of its own. */
export async function ocspStatus({ url, issuerFile, rootFile, file }: Question): Promise<string> {
  const trust = ['-issuer', issuerFile, '-CAfile', rootFile];
  const output = await succeed('openssl', ['ocsp', ...trust, '-cert', file, '-url', url]);
  if (!output.includes('Response verify OK') || /nonce/i.test(output)) throw new Error(output);
  return /: (good|revoked|unknown)$/m.exec(output)?.[1] ?? output;
}

/** A node's raw response for a serial number. */
export async function ocspAnswer(
  fixture: Fixture,
  url: string,
  issuerFile: string,
  serial: string,
): Promise<string> {
  const file = fixture.path(`ocsp-${new URL(url).port}.der`);
  const what = ['-issuer', issuerFile, '-serial', `0x${serial}`, '-no_nonce', '-noverify'];
  const output = await succeed('openssl', ['ocsp', ...what, '-url', url, '-respout', file]);
  expect('the status', /: (good|revoked|unknown)$/m.exec(output)?.[1], 'revoked');
  return readFileSync(file).toString('base64');
}
