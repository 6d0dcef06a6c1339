// Warnings about CRL and OCSP URLs in [[ca]] that this node does not serve.

import { caUrl } from '../../../core/features/ca/paths.ts';
import { trimEnd } from '../../../core/lib/text.ts';
import { parseListenAddress } from '../../../io/address.ts';
import { quote } from '../../../io/printable.ts';
import type { Config, Settings } from '../../config/config.ts';
import type { Path } from '../../config/locate.ts';
import { isBalanced, isBehindProxy, portOf } from '../../config/node/checks.ts';
import type { FormatError } from '../../config/setting/format.ts';
import type { Violation } from '../../config/violation.ts';
import type { CaConfig } from '../ca/settings/cas.ts';

export const settings: Settings = { warnings: [crlWarnings, ocspWarnings] };

/** Checks CRL URLs on this host. A URL on another host may be a mirror. */
export function crlWarnings(config: Config): readonly Violation[] {
  const base = new URL(config.baseUrl);
  return config.ca.flatMap((ca, index) => {
    if (ca.crlUrl === undefined) return [];
    const url = new URL(ca.crlUrl);
    if (url.hostname !== base.hostname) return [];
    const problem = crlProblem(config, ca, url);
    return problem ? unserved(['ca', index, 'crl_url'], problem) : [];
  });
}

function crlProblem(
  config: Config,
  { id, isDefault }: CaConfig,
  url: URL,
): FormatError | undefined {
  const own = caUrl('', 'crl-of', id);
  const followsDefault = url.pathname.endsWith(caUrl('', 'crl', id));
  if (url.pathname.endsWith(own) || (followsDefault && isDefault)) {
    return portProblem(config, 'crl_url', url);
  }
  const message = `this CA's CRL is not served at ${quote(url.pathname)}`;
  const fix = `set crl_url = "${url.origin}${own}"`;
  if (!followsDefault) return { message, fix };
  const issued = 'if unexpired certificates have the old URL, keep this CA as the default';
  return { message: `${message}, which follows the default CA`, fix: `${fix}; ${issued}` };
}

/** Warns if a URL names this host but a port that this node does not serve. */
function portProblem(
  config: Config,
  setting: 'crl_url' | 'ocsp_url',
  url: URL,
): FormatError | undefined {
  const plain = config.caListenAddr && parseListenAddress(config.caListenAddr);
  const port = portOf(url);
  if (isBehindProxy(config) || url.origin === new URL(config.baseUrl).origin) return undefined;
  if (
    plain &&
    (isBalanced(config) ||
      plain.kind === 'unix' ||
      (url.protocol === 'http:' && plain.port === port))
  ) {
    return undefined;
  }
  const message =
    `${setting} uses port ${port}, but this node does not serve ` +
    `${url.protocol.slice(0, -1)} on that port`;
  const set = plain
    ? `set ${setting} = "http://${url.hostname}:${plain.port}${url.pathname}"`
    : `set ca_listen_addr = "0.0.0.0:${port}" at the top of the file`;
  return { message, fix: `${set}, unless you use a proxy or port forwarding` };
}

/** Checks OCSP URLs on this host. A URL on another host may be an external responder. */
export function ocspWarnings(config: Config): readonly Violation[] {
  return config.ca.flatMap(({ id, ocspUrl }, index) => {
    if (ocspUrl === undefined) return [];
    const url = new URL(ocspUrl);
    if (url.hostname !== new URL(config.baseUrl).hostname) return [];
    const path = caUrl('', 'ocsp', id);
    const wrongPath = {
      message: `OCSP is not served at ${quote(url.pathname)}`,
      fix: `set ocsp_url = "${url.origin}${path}"`,
    };
    const isHere = trimEnd(url.pathname, '/').endsWith(path);
    const problem = isHere ? portProblem(config, 'ocsp_url', url) : wrongPath;
    return problem ? unserved(['ca', index, 'ocsp_url'], problem) : [];
  });
}

function unserved(path: Path, problem: FormatError): Violation {
  return { paths: [path, ['ca_listen_addr']], ...problem, reportedAs: 'own finding' };
}
