// Serves the CA's public certificates: for operators to distribute, and for programs that fetch a
// missing issuer (RFC 5280 §4.2.2.1: one certificate in DER). The CRLs for leaves are in crl.ts.
// Invariant: nothing here touches a record.

import { assert } from '../../../lib/assert.ts';
import { fromBase64 } from '../../../lib/bytes.ts';
import { scanPem } from '../../../lib/pem.ts';
import { type CaPolicy, caById, defaultCa, issuingCa } from '../../ca/policy.ts';
import type { Policy } from '../policy.ts';
import type { Call } from '../request.ts';
import { answer, type Outcome } from '../web/answer.ts';
import { malformed, problem } from '../web/problem.ts';

export type CaCall = Pick<Call, 'ids'> & { readonly policy: Pick<Policy, 'cas'> };

/** The CA that the path names, or the default one. */
export function requestedCa({ policy, ids }: CaCall): CaPolicy {
  const ca = ids[0] === undefined ? defaultCa(policy) : caById(policy, ids[0]);
  if (ca !== undefined) return ca;
  // CAs come from the config file, but their later keys (`CA.TAG`) are replicated.
  const mayBeNewKey = caById(policy, ids[0]!.split('.', 1)[0]!) !== undefined;
  throw malformed('CA not found', {
    status: 404,
    syncWith: mayBeNewKey ? 'all but long-unreachable' : 'nobody',
  });
}

/**
 * The CA of an order or certificate; undefined if it is no longer configured. Throws 503 for a
 * successor issuer that this node has not loaded yet: a CA's files replicate as records.
 */
export function openedCa(policy: Policy, id: string): CaPolicy | undefined {
  const ca = caById(policy, id);
  const [first] = id.split('.');
  if (ca !== undefined || first === id || caById(policy, first!) === undefined) return ca;
  const detail = 'this node has not loaded the new CA key yet; try again';
  throw problem('serverInternal', detail, { status: 503 });
}

/** GET /ca/issuer.cer: the certificate that signs leaves, and their caIssuers target. */
export function issuingCertificate(call: CaCall): Outcome {
  const { chainPem, rootPem } = requestedCa(call);
  return certificate(certificatesIn(chainPem + rootPem)[0]);
}

/**
 * GET /ca/ID/parent.cer: the caIssuers target of an intermediate under a new root. It prefers the
 * cross-certificate, because a client that trusts the new root has no need to fetch anything.
 */
export function parentCertificate(call: CaCall): Outcome {
  const { chainPem, rootPem, alternate } = requestedCa(call);
  const [issuing, parent] = certificatesIn(chainPem);
  const [other, otherParent] = certificatesIn(alternate?.chainPem ?? '');
  const cross = other === issuing ? otherParent : undefined;
  return certificate(parent ?? cross ?? certificatesIn(rootPem).at(-1));
}

/** GET /ca/root.cer: the trust anchor, or the highest certificate that is known here. */
export function rootCertificate(call: CaCall): Outcome {
  return certificate(certificatesIn(rootOwner(call).rootPem).at(-1));
}

/** GET /ca/root.crl: the root's CRL, which lists revoked intermediates. */
export function rootList(call: CaCall): Outcome {
  const { rootListDer } = rootOwner(call);
  if (rootListDer === undefined) {
    const detail = 'this CA has no root CRL';
    throw malformed(detail, { status: 404, syncWith: 'nobody' });
  }
  return current(fromBase64(rootListDer)!, 'application/pkix-crl');
}

/** GET /ca/root: the trust anchor in PEM, for operators to distribute. */
export function rootPem(call: CaCall): Outcome {
  return current(rootOwner(call).rootPem, 'application/x-pem-file');
}

/** GET /ca/roots: the roots of all the default CA's keys, including one that is not in use yet. */
export function allRoots({ policy }: CaCall): Outcome {
  const { id } = defaultCa(policy);
  const keys = policy.cas.filter((ca) => (ca.successorOf ?? ca.id) === id && !ca.hasRetiredRoot);
  const roots = keys.flatMap(({ rootPem, alternate }) => [rootPem, alternate?.rootPem ?? '']);
  return current([...new Set(roots)].join(''), 'application/x-pem-file');
}

/** GET /ca/chain: the chain that follows a leaf. */
export function issuerChain({ policy }: CaCall): Outcome {
  return current(issuingCa(policy).chainPem, 'application/pem-certificate-chain');
}

/** Certificates refer to a root by CA id, so the paths without one can follow the current root. */
function rootOwner(call: CaCall): CaPolicy {
  return call.ids[0] === undefined ? issuingCa(call.policy) : requestedCa(call);
}

function certificate(base64: string | undefined): Outcome {
  const der = fromBase64(base64 ?? '');
  assert(der !== undefined && der.length > 0, 'a CA certificate must be present and valid base64');
  return current(der, 'application/pkix-cert');
}

/** Caches must revalidate, or they would keep serving the old certificate of a renewed CA. */
function current(body: string | Uint8Array, contentType: string): Outcome {
  return answer(200, { body, contentType, headers: { 'Cache-Control': 'no-cache' } });
}

/** The base64 of each PEM block. */
function certificatesIn(pem: string): readonly string[] {
  return scanPem(pem).sections.map(({ base64 }) => base64);
}
