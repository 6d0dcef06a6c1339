// Certificates for IP addresses (RFC 8738), which certbot and lego in current distributions cannot
// order: with a small client of our own, over http-01 and tls-alpn-01, IPv4 and IPv6.
// Invariant: every certificate is verified by OpenSSL.

import { writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createTlsServer } from 'node:tls';
import { makeChallengeCertificate } from '../../../server/features/acme/validate/testing/certificate.ts';
import { AcmeClient, type Solver } from '../../rig/acme-client.ts';
import { SigningKey } from '../../rig/signing-key.ts';
import { verifyChain } from '../checks/openssl.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { expect, type Scenario } from '../scenario.ts';

const ADDRESSES = ['127.0.0.1', '::1'] as const;
/** OpenSSL and Node write addresses without compression. */
const AS_SHOWN = ['127.0.0.1', '0:0:0:0:0:0:0:1'] as const;

type Proof = 'http-01' | 'tls-alpn-01';
/** Publishes the key authorization for an address's challenge. */
type Respond = (address: string, token: string, keyAuthorization: string) => Promise<void>;

export const ADDRESS_SCENARIOS: readonly Scenario[] = (['http-01', 'tls-alpn-01'] as const).map(
  (proof) => ({
    title: `an IPv4 and an IPv6 address get a certificate over ${proof}`,
    programs: ['openssl'],
    play: (fixture) => obtainForAddresses(fixture, proof),
  }),
);

async function obtainForAddresses(fixture: Fixture, proof: Proof): Promise<void> {
  const akamu = await fixture.server();
  const respond = proof === 'http-01' ? answerOverHttp(fixture) : answerOverTls(fixture);
  const client = new AcmeClient(akamu.directoryUrl, { solver: solverFor(proof, respond) });
  fixture.onEnd(() => client.close());
  expect('the status of new-account', (await client.register()).status, 201);
  const identifiers = ADDRESSES.map((value) => ({ type: 'ip' as const, value }));
  const csr = new SigningKey().csr(identifiers);
  const { pem } = await client.issue({ order: { identifiers }, csr });
  const chainFile = fixture.path('chain.pem');
  writeFileSync(chainFile, pem);
  await verifyChain({ chainFile, akamu }, AS_SHOWN);
}

function solverFor(proof: Proof, respond: Respond): Solver {
  return {
    present: async ({ identifier, challenges }, thumbprint) => {
      const types = challenges.map(({ type }) => type).sort();
      expect('challenges for an address (RFC 8738 §7)', types, ['http-01', 'tls-alpn-01']);
      const challenge = challenges.find(({ type }) => type === proof)!;
      await respond(identifier.value, challenge.token, `${challenge.token}.${thumbprint}`);
      return challenge;
    },
  };
}

/** RFC 8555 §8.3: one web server for each address, on the port the server connects to. */
function answerOverHttp(fixture: Fixture): Respond {
  return async (address, token, keyAuthorization) => {
    const server = createHttpServer((request, response) => {
      const host = address.includes(':') ? `[${address}]` : address;
      const isRight =
        request.url === `/.well-known/acme-challenge/${token}` &&
        request.headers.host === `${host}:${fixture.httpPort}`;
      response.writeHead(isRight ? 200 : 404).end(isRight ? keyAuthorization : '');
    });
    fixture.own(server);
    await new Promise<void>((resolve) => server.listen(fixture.httpPort, address, resolve));
  };
}

/** RFC 8737 §3 with the address in the certificate (RFC 8738 §6). */
function answerOverTls(fixture: Fixture): Respond {
  return async (address, _token, keyAuthorization) => {
    const names = [{ type: 'ip' as const, value: address }];
    const { cert, key } = makeChallengeCertificate({ names, keyAuthorization });
    const server = createTlsServer({ cert, key, ALPNProtocols: ['acme-tls/1'] });
    fixture.own(server);
    await new Promise<void>((resolve) => server.listen(fixture.tlsAlpnPort, address, resolve));
  };
}
