// What a node offers to relying parties: the certificates in its policy, its CRLs, and OCSP.
// A running node is asked for its CRLs. A plan signs nothing, so it has stand-ins for them.
// Invariant: nothing here opens a connection.

import { caCertificatesAt } from '../../../core/features/acme/routes.ts';
import { caUrl } from '../../../core/features/ca/paths.ts';
import {
  type CaPolicy,
  caById,
  defaultCa,
  idsOf,
  issuingCa,
} from '../../../core/features/ca/policy.ts';
import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { isCrlSignedBy, listsSerial, parseAnyCrl } from '../../../io/pki/x509/crl-reader.ts';
import { isSameName } from '../../../io/pki/x509/name.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { caPaths } from '../../ca/config.ts';
import { parseCertificates } from '../../ca/files/read.ts';
import { keyHash } from '../../ca/history/derive.ts';
import { uniqueCertificates } from '../../ca/history/key-history.ts';
import { onlineRootKey } from '../../ca/ocsp/root-responder.ts';
import type { Config } from '../../config/config.ts';
import type { RequestHandler } from '../../node/engine.ts';
import { isOcspPath } from '../revocation/ocsp-http.ts';
import type { Sample } from './groups.ts';
import { destinationOf } from './own-urls.ts';
import type { Crl, Offer, Responder } from './verify.ts';

type Cas = readonly CaPolicy[];

/** The CRL at a path; undefined if the path has none. */
type CrlRoutes = (path: string) => Promise<Crl | undefined>;

/** The CA's ID, if any, and the name of the CRL. */
const CRL_PATH = /^\/ca\/(?:([^/]+)\/)?(crl|root\.crl)$/;

/** Its CRLs reject if the node cannot serve them right now. */
export function servedOffer(
  config: Config,
  cas: Cas,
  samples: readonly Sample[],
  answer: RequestHandler,
): Offer {
  return offerOf(config, cas, samples, async (target) => {
    const response = await new Promise<WebResponse | undefined>((resolve) => {
      answer({ method: 'GET', target, contentType: '', body: '' }, resolve);
    });
    if (response === undefined || response.status >= 500 || response.status === 429) {
      throw new Error(`${target} is unavailable`);
    }
    const { status, body } = response;
    if (status !== 200 || typeof body === 'string') return undefined;
    return crlFrom(body, !target.endsWith('root.crl'));
  });
}

/** Its CRLs list those of `samples` that the node would list. */
export function plannedOffer(config: Config, cas: Cas, samples: readonly Sample[]): Offer {
  return offerOf(config, cas, samples, async (path) => {
    if (cas[0] === undefined) return undefined;
    const policy = { cas: [cas[0], ...cas.slice(1)] } as const;
    const [, id, name] = CRL_PATH.exec(path) ?? [];
    if (name === 'root.crl') {
      const der = (id === undefined ? issuingCa(policy) : caById(policy, id))?.rootListDer;
      return der === undefined ? undefined : crlFrom(Buffer.from(der, 'base64'), false);
    }
    const ca = name && (id === undefined ? defaultCa(policy) : caById(policy, id));
    if (!ca) return undefined;
    const own = parseCertificates(ca.chainPem)[0]!;
    const listed = samples.filter((each) => each.isRevoked && caById(policy, each.ca) === ca);
    return {
      thisUpdateMs: 0,
      nextUpdateMs: Number.POSITIVE_INFINITY,
      isAutomatic: true,
      isSignedBy: ({ spki, subject }) =>
        equalBytes(spki, own.spki) && isSameName(subject, own.subject),
      lists: (serial) => listed.some(({ certificate }) => certificate.serial === serial),
    };
  });
}

function offerOf(config: Config, all: Cas, samples: readonly Sample[], routes: CrlRoutes): Offer {
  const cas = all.filter(({ id }) => id !== LOG_CA);
  const chains = cas.flatMap((ca) => (ca.alternate ? [ca, ca.alternate] : [ca]));
  const retired = cas.filter(({ hasRetiredRoot }) => hasRetiredRoot).map(({ rootPem }) => rootPem);
  // Without its root certificate, a CA offers the top of its chain.
  const roots = chains
    .filter(({ rootPem }) => !retired.includes(rootPem))
    .flatMap(({ rootPem }) => parseCertificates(rootPem).slice(-1));
  const fetched = new Map<string, Promise<Crl | undefined>>();
  const get: CrlRoutes = (path) => fetched.getOrInsertComputed(path, routes);
  const crlOf = async (issuer: Certificate): Promise<Crl | undefined> => {
    const key = keyHash(issuer);
    const own = cas.find(({ keyHashes }) => keyHashes[0] === key);
    if (own !== undefined) return get(caUrl('', 'crl-of', own.id));
    const below = cas.find(({ rootCrlKey, rootListDer }) => rootListDer && rootCrlKey === key);
    return below && get(caUrl('', 'root-crl-of', below.id));
  };
  const follow = <T>(url: string, read: (path: string) => T): T | undefined => {
    const destination = destinationOf(url, config);
    return typeof destination === 'string' ? undefined : read(destination.path);
  };
  const responder = responderOf(config, cas, samples);
  return {
    roots: uniqueCertificates(roots),
    intermediates: uniqueCertificates(
      chains.flatMap(({ chainPem }) => parseCertificates(chainPem)),
    ),
    isOwn: (url) => destinationOf(url, config) !== 'foreign',
    crlAt: async (url) => follow(url, get),
    crlOf,
    certificateAt: (url) => follow(url, (path) => certificateAt(cas, path)),
    responderAt: (url) => (follow(url, isOcspPath) ? responder : undefined),
  };
}

function certificateAt([first, ...rest]: Cas, path: string): Certificate | undefined {
  const body = first && caCertificatesAt({ cas: [first, ...rest] }, path)?.body;
  return body instanceof Uint8Array ? parseCertificate(body) : undefined;
}

/**
 * Predicts the responses of revocation/ocsp.ts. A real request would sign a response, and would
 * sync with the peers if the certificate is unknown.
 */
function responderOf(config: Config, cas: Cas, samples: readonly Sample[]): Responder {
  return (certificate, issuer) => {
    // A request has a hash of the name, so even its encoding must match.
    if (!equalBytes(certificate.issuer, issuer.subject)) return 'unauthorized';
    const key = keyHash(issuer);
    const own = cas.find(({ keyHashes }) => keyHashes[0] === key);
    const stored = samples.find((each) => each.certificate === certificate);
    if (own === undefined) {
      // A root responds only about CA certificates.
      const hasRootKey = config.ca.some((ca) => onlineRootKey(caPaths(ca).rootKey, ca, issuer));
      return hasRootKey && !stored ? 'known' : 'unauthorized';
    }
    return stored && idsOf(own).includes(stored.ca) ? 'known' : 'unknown';
  };
}

export function crlFrom(der: Uint8Array, isAutomatic: boolean): Crl | undefined {
  const crl = unlessMalformed(() => parseAnyCrl(der));
  if (crl === undefined) return undefined;
  const { thisUpdateMs, nextUpdateMs = Number.POSITIVE_INFINITY } = crl;
  return {
    thisUpdateMs,
    nextUpdateMs,
    isAutomatic,
    isSignedBy: (issuer) => isCrlSignedBy(crl, issuer),
    lists: (serial) => listsSerial(crl, serial),
  };
}
