// A device that orders a certificate for its serial number, with a key that its vendor attests:
// DIRECTORY-URL FORMAT SERIAL MAKER-KEY-FILE CHAIN-FILE. It uses the acme-client library for ACME
// and OpenSSL for its CSR, whose common name is the serial number, as on most devices.

import { execFileSync } from 'node:child_process';
import { createPrivateKey, createPublicKey, hash } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import * as acme from 'acme-client';
import { toBase64Url } from '../../../../core/lib/bytes.ts';
import { sequence } from '../../../../io/pki/der.ts';
import { encodeDeviceName } from '../../../../io/pki/device-name.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { type CsrContent, makeCsr } from '../../../../io/pki/x509/make-csr.ts';
import { encodedOid } from '../../../../io/pki/x509/oids.ts';
import { readPublicKey } from '../../../../io/pki/x509/public-key.ts';
import { unwrapOrRefuse } from '../../../../io/pki/x509/refusal.ts';
import {
  apple,
  appleObject,
  attestation,
  certified,
  type Holder,
  newKeys,
  root,
  stepObject,
  yubikey,
} from '../../../../server/features/acme/validate/testing/device.ts';
import { FOR_ATTESTATIONS } from '../../../../server/features/acme/validate/testing/tpm.ts';
import {
  readTpmKey,
  readTpmSignature,
} from '../../../../server/features/acme/validate/tpm-structure.ts';
import { POLLING } from './polling.ts';
import { Tpm, type TpmKeyHandle } from './tpm.ts';

/** The library has no API for a challenge response other than an empty object. */
interface WithAnswers {
  readonly api: { completeChallenge(url: string, answer: object): Promise<unknown> };
}

interface Attested {
  /** The attestation object. */
  readonly object: Uint8Array;
  /** The device's CSR. */
  readonly csr: Buffer;
}

type Attest = (
  manufacturer: Holder,
  token: string,
  keyAuthorization: string,
) => Attested | Promise<Attested>;

const FORMATS: { readonly [format: string]: Attest } = {
  step: (manufacturer, _token, keyAuthorization) => {
    const device = certified(manufacturer, { extensions: yubikey(Number(serial)) });
    return { object: stepObject([device], keyAuthorization), csr: requestOf(device) };
  },
  apple: (manufacturer, token) => {
    const keys = newKeys('P-384');
    const device = certified(manufacturer, {
      extensions: apple(serial, `udid-${serial}`, token),
      keys,
    });
    return { object: appleObject([device]), csr: requestOf(device) };
  },
  tpm: async (manufacturer, _token, keyAuthorization) => {
    const tpm = await Tpm.open(mkdtempSync(`${chainFile}-`));
    const attesting = await tpm.createKey('attestations');
    const key = await tpm.createKey('anything');
    const extensions = new Map([FOR_ATTESTATIONS, ['2.5.29.17', sequence(encodeDeviceName(NAME))]]);
    const { publicKey } = readTpmKey(attesting.publicArea);
    // The real private key is in the TPM; this one is an unused placeholder.
    const { der } = certified(manufacturer, { extensions, keys: { publicKey, privateKey } });
    const extraData = hash('sha256', keyAuthorization, 'buffer');
    const { certInfo, signature } = await tpm.certify(key, attesting, extraData);
    const members = { ver: '2.0', alg: -7, x5c: [der], sig: signature, certInfo };
    const object = attestation('tpm', { ...members, pubArea: key.publicArea });
    const csr = await requestBy(tpm, key);
    tpm.close();
    return { object, csr };
  },
};

const [directoryUrl = '', format = '', serial = '', manufacturerFile = '', chainFile = ''] =
  process.argv.slice(2);
const NAME = { type: 'permanent-identifier', value: serial } as const;
const privateKey = createPrivateKey(readFileSync(manufacturerFile));
const manufacturer = root({ keys: { privateKey, publicKey: createPublicKey(privateKey) } });

const accountKey = await acme.crypto.createPrivateEcdsaKey();
const client = new acme.Client({ directoryUrl, accountKey, ...POLLING });
await client.createAccount({ termsOfServiceAgreed: true });
const order = await client.createOrder({
  identifiers: [{ type: 'permanent-identifier', value: serial }],
});
const [authorization] = await client.getAuthorizations(order);
const challenge = authorization!.challenges[0]!;
const { token } = challenge;
const answer = await client.getChallengeKeyAuthorization({
  ...challenge,
  type: 'http-01',
} as never);
const { object, csr } = await FORMATS[format]!(manufacturer, token, answer);
const { api } = client as unknown as WithAnswers;
await api.completeChallenge(challenge.url, { attObj: toBase64Url(object) });
await client.waitForValidStatus(challenge);

const done = await client.finalizeOrder(order, csr);
writeFileSync(chainFile, await client.getCertificate(done));

function requestOf({ privateKey }: Holder): Buffer {
  const keyFile = `${chainFile}.key`;
  writeFileSync(keyFile, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  return execFileSync('openssl', ['req', '-new', '-key', keyFile, '-subj', `/CN=${serial}`]);
}

/** The TPM signs asynchronously, so first find out which bytes to sign. */
async function requestBy(tpm: Tpm, key: TpmKeyHandle): Promise<Buffer> {
  const spki = readTpmKey(key.publicArea).publicKey.export({ type: 'spki', format: 'der' });
  const publicKey = unwrapOrRefuse(readPublicKey(spki));
  const signatureAlgorithm = sequence(encodedOid('ecdsaWithSha256'));
  let signed = new Uint8Array();
  const content = (sign: (info: Uint8Array) => Uint8Array): CsrContent => ({
    names: [],
    commonName: serial,
    key: { publicKey, signatureAlgorithm, sign },
  });
  makeCsr(content((info) => (signed = Uint8Array.from(info))));
  const { bytes } = readTpmSignature(await tpm.sign(key, hash('sha256', signed, 'buffer')));
  return Buffer.from(toPem('CERTIFICATE REQUEST', makeCsr(content(() => bytes))));
}
