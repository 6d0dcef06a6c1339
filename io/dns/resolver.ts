// DNS lookups (RFC 1035): addresses, TXT and CAA, sent directly to the configured
// servers. Invariant: nothing is cached, because a validation must see what is published now, and
// names are always absolute, so no search list applies.
// If no servers are configured, the system's are used (/etc/resolv.conf), and addresses are looked
// up in the hosts file first. getaddrinfo is avoided because it applies search lists, cannot be
// cancelled and blocks threads that the rest of the process needs.

import { errorCode } from '../../core/lib/errors.ts';
import { ownValue } from '../../core/lib/json.ts';
import { canonicalIp } from '../../core/lib/names/ip-address.ts';
import { isLoopbackHost, ownAddresses } from '../own-addresses.ts';
import { sanitizeLine, truncateList } from '../printable.ts';
import { FileStamp, HOSTS_FILE, HostsFile } from './hosts-file.ts';
import type { DnsLimits } from './limits.ts';
import type { CaaProperty, DnsResponse } from './response.ts';
import { DnsServers } from './servers.ts';

/** A failed lookup. Its message is one bounded line, although it may quote the response. */
export class LookupError extends Error {
  constructor(detail: string) {
    super(sanitizeLine(detail, 700));
  }
}

/** The server answered that no such record exists. */
export class NoSuchRecord extends LookupError {}

/** All methods follow CNAMEs, and reject with a LookupError. */
export type Resolver = Pick<DnsResolver, keyof DnsResolver>;

export interface ResolverOptions {
  /** `address`, `address:port` or `[address]:port`, in order of preference. Default: the system's. */
  readonly dnsServers?: readonly string[];
  readonly limits: DnsLimits;
  readonly hostsFile?: string;
  /** This machine's externally visible addresses. Default: those of its network interfaces. */
  readonly ownAddresses?: () => readonly string[];
}

const RESOLV_CONF = '/etc/resolv.conf';

/** Messages for c-ares error codes. */
const DNS_ERRORS: Readonly<Record<string, string>> = {
  ENOTFOUND: 'the name does not exist (NXDOMAIN)',
  ESERVFAIL: 'the DNS server failed (SERVFAIL)',
  EREFUSED: 'the DNS server refused the query (REFUSED)',
  EFORMERR: 'the DNS server could not parse the query (FORMERR)',
  ENOTIMP: 'the DNS server does not support this query (NOTIMP)',
  EBADRESP: 'the DNS response is malformed',
  EBADNAME: 'the name is not valid in a DNS query',
  ETIMEOUT: 'the DNS query timed out',
  ECONNREFUSED: 'no DNS server could be reached',
  ECANCELLED: 'the lookup was canceled',
};

/** Throws a RangeError when a server is not an IP address with an optional port. */
export function createResolver(options: ResolverOptions): Resolver {
  return new DnsResolver(options);
}

/** The records at one name, or else the response that explains their absence. */
interface Step<T> {
  readonly records: readonly T[];
  readonly response?: DnsResponse | undefined;
  /** The name does not exist. */
  readonly isMissing?: boolean;
}

class DnsResolver {
  readonly #limits: DnsLimits;
  readonly #configured: boolean;
  readonly #hosts: HostsFile;
  readonly #ownAddresses: () => readonly string[];
  readonly #resolvConf = new FileStamp(RESOLV_CONF);
  #servers: DnsServers;

  constructor(options: ResolverOptions) {
    const { dnsServers = [], limits, hostsFile = HOSTS_FILE } = options;
    this.#ownAddresses =
      options.ownAddresses ?? (() => ownAddresses().map(({ address }) => address));
    this.#limits = limits;
    this.#configured = dnsServers.length > 0;
    this.#hosts = new HostsFile(hostsFile, limits.hostsFileBytes);
    this.#resolvConf.changed();
    this.#servers = new DnsServers(dnsServers, limits);
  }

  /** IPv6 addresses, then IPv4, in RFC 5952 form; at least one. */
  async addresses(name: string): Promise<readonly string[]> {
    const fixed = this.#configured ? [] : this.#fixedAddresses(name);
    if (fixed.length > 0) return fixed.filter(isIpv6).concat(fixed.filter((a) => !isIpv6(a)));
    const { records, where, isMissing } = await this.#follow('A and AAAA', name, (owner) => {
      return this.#explained(owner, 'A', this.#addressesAt(owner));
    });
    if (records.length > 0) return records.map((text) => canonicalIp(text) ?? text);
    throw absence('A and AAAA', where, isMissing, `no A or AAAA record found for ${where}`);
  }

  /** The TXT records at `name`, the strings of each joined; at least one. */
  async texts(name: string): Promise<readonly string[]> {
    const { records, where, isMissing } = await this.#follow('TXT', name, (owner) => {
      const lookup = this.#current().lookUp((channel) => channel.resolveTxt(owner));
      return this.#explained(owner, 'TXT', lookup);
    });
    if (records.length > 0) return records.map((strings) => strings.join(''));
    throw absence('TXT', where, isMissing, `no TXT record found at ${where}`);
  }

  /** How much longer the server may cache the TXT records at `name`; 0 if there are none. */
  async textTtlSecs(name: string): Promise<number> {
    const { records } = await this.#follow('TXT', name, async (owner) => {
      const response = await this.#current().query(owner, 'TXT');
      return { records: response.textTtlsSecs, response };
    });
    return Math.max(0, ...records);
  }

  /** Empty if there is no record or no such name. Any CA may then issue, so this needs the whole response. */
  async caa(name: string): Promise<readonly CaaProperty[]> {
    const { records } = await this.#follow('CAA', name, async (owner) => {
      const response = await this.#current().query(owner, 'CAA');
      return { records: response.caa, response };
    });
    return records;
  }

  /** Fails all lookups in flight. */
  cancel(): void {
    this.#servers.cancel();
  }

  /** Follows the CNAMEs that the server did not. `where` names the last owner, for messages. */
  async #follow<T>(
    types: string,
    name: string,
    lookUp: (owner: string) => Promise<Step<T>>,
  ): Promise<Step<T> & { readonly where: string }> {
    let owner = name;
    for (let followed = 0; followed <= this.#limits.cnames; followed++) {
      const where = owner === name ? name : `${owner} (the CNAME target of ${name})`;
      const step = await lookUp(owner).catch((error: unknown) => {
        throw new LookupError(describeError(types, where, errorCode(error)));
      });
      const { alias, referral } = step.response ?? {};
      if (referral !== undefined) throw unfollowed(types, where, referral);
      if (step.records.length > 0 || alias === undefined) return { ...step, where };
      owner = alias;
    }
    throw new LookupError(
      `looking up ${types} for ${name}: more than ${this.#limits.cnames} CNAMEs`,
    );
  }

  /** If c-ares finds no records, repeats the query to see whether it hid a CNAME or a referral. */
  async #explained<T>(owner: string, type: 'A' | 'TXT', lookup: Promise<T[]>): Promise<Step<T>> {
    const records = await lookup.catch(asError);
    if (records instanceof Error && !isAbsence(records)) throw records;
    if (Array.isArray(records) && records.length > 0) return { records };
    const response = await this.#current()
      .query(owner, type)
      .catch(() => undefined);
    return { records: [], response, isMissing: errorCode(records) === 'ENOTFOUND' };
  }

  async #addressesAt(owner: string): Promise<string[]> {
    const servers = this.#current();
    const lookups = (['resolve6', 'resolve4'] as const).map((method) => {
      return servers.lookUp<string[]>((channel) => channel[method](owner)).catch(asError);
    });
    const [ipv6, ipv4] = await answersOf(lookups, this.#limits.otherFamilyMs);
    const found = [ipv6, ipv4].flatMap((answer) => (Array.isArray(answer) ? answer : []));
    const errors = [ipv4, ipv6].filter((answer) => answer instanceof Error);
    if (found.length > 0 || errors.length === 0) return found;
    // A server failure is more informative than a missing record.
    throw errors.find((error) => !isAbsence(error)) ?? errors[0];
  }

  /**
   * Looks the name up in the hosts file. Many systems map their own host name to loopback there, so
   * in that case the machine's external addresses are added.
   */
  #fixedAddresses(name: string): readonly string[] {
    const found = this.#hosts.addresses(name);
    const isOwnName = found.some(isLoopbackHost) && !isLoopbackHost(name);
    return isOwnName ? [...new Set([...found, ...this.#ownAddresses()])] : found;
  }

  #current(): DnsServers {
    if (!this.#configured && this.#resolvConf.changed()) {
      this.#servers = new DnsServers([], this.#limits);
    }
    return this.#servers;
  }
}

/**
 * Waits for all lookups, but only briefly once one has succeeded (RFC 8305 §3), because some
 * firewalls and load balancers answer A queries and drop AAAA queries.
 */
function answersOf(
  lookups: readonly Promise<readonly string[] | Error>[],
  timeoutMs: number,
): Promise<readonly (readonly string[] | Error | undefined)[]> {
  return new Promise((resolve) => {
    const answers = new Array<readonly string[] | Error | undefined>(lookups.length);
    let open = lookups.length;
    let timer: NodeJS.Timeout | undefined;
    const take = (index: number, answer: readonly string[] | Error): void => {
      answers[index] = answer;
      open--;
      if (open === 0) {
        clearTimeout(timer);
        resolve(answers);
      } else if (Array.isArray(answer) && answer.length > 0)
        timer = setTimeout(resolve, timeoutMs, answers);
    };
    for (const [index, lookup] of lookups.entries()) {
      void lookup.then((answer) => take(index, answer));
    }
  });
}

function absence(
  types: string,
  where: string,
  isMissing: boolean | undefined,
  noData: string,
): NoSuchRecord {
  return new NoSuchRecord(isMissing ? describeError(types, where, 'ENOTFOUND') : noData);
}

function describeError(types: string, where: string, code = 'unknown'): string {
  const reason = ownValue(DNS_ERRORS, code) ?? `the lookup failed (${sanitizeLine(code, 40)})`;
  return `looking up ${types} for ${where}: ${reason}`;
}

function unfollowed(
  types: string,
  where: string,
  { zone, servers }: NonNullable<DnsResponse['referral']>,
): LookupError {
  const what =
    zone === ''
      ? "the CA's DNS server does not serve this zone"
      : `${zone} is delegated to ${truncateList(servers, 3).join(', ')}, and the CA's DNS server does not follow delegations`;
  const fix = "the CA's operator must set dns_resolver_addr to a recursive resolver";
  return new LookupError(`looking up ${types} for ${where}: ${what}; ${fix}`);
}

function isAbsence(error: unknown): boolean {
  const code = errorCode(error);
  return code === 'ENOTFOUND' || code === 'ENODATA';
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

function isIpv6(address: string): boolean {
  return address.includes(':');
}
