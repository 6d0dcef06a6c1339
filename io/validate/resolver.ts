// DNS lookups for validation (RFC 1035): addresses, TXT and CAA, sent directly to the configured
// servers. Invariant: nothing is cached, because a validation must see what is published now, and
// names are always absolute, so no search list applies.
// If no servers are configured, the system's are used (/etc/resolv.conf), and addresses are looked
// up in the hosts file first. getaddrinfo is avoided because it applies search lists, cannot be
// cancelled and blocks threads that the rest of the process needs.

import { promises as dns } from 'node:dns';
import { canonicalIp } from '../../core/contract/ip-address.ts';
import { errorCode } from '../../core/lib/errors.ts';
import { ownValue } from '../../core/lib/json.ts';
import { parseHostPort } from '../config/setting/address.ts';
import { askForCaa, type CaaProperty } from './caa-answer.ts';
import { cleaned, failed, ProbeFailure, reasonOf } from './failure.ts';
import { FileStamp, HOSTS_FILE, HostsFile } from './hosts-file.ts';
import type { ValidationLimits } from './limits.ts';
import { isLoopbackHost, ownAddresses } from './own-addresses.ts';

/** The server answered that no such record exists. */
export class NoSuchRecord extends ProbeFailure {}

/** All methods reject with a ProbeFailure of problem `dns`. */
export interface Resolver {
  /** IPv6 addresses, then IPv4, in RFC 5952 form; at least one. */
  addresses(name: string): Promise<readonly string[]>;
  /** The TXT records at `name` or where its CNAMEs lead, the strings of each joined; at least one. */
  texts(name: string): Promise<readonly string[]>;
  /** The CAA record set at `name`; empty when there is none or no such name. */
  caa(name: string): Promise<readonly CaaProperty[]>;
  /** Fails all lookups in flight. */
  cancel(): void;
}

export interface ResolverOptions {
  /** `address`, `address:port` or `[address]:port`; absent or empty: the system's resolver. */
  readonly dnsServers?: readonly string[];
  readonly limits: ValidationLimits;
  readonly hostsFile?: string;
  /** This machine's externally visible addresses. Default: those of its network interfaces. */
  readonly ownAddresses?: () => readonly string[];
}

const DNS_PORT = 53;
const RESOLV_CONF = '/etc/resolv.conf';

/** Messages for c-ares error codes. */
const DNS_ERRORS: Readonly<Record<string, string>> = {
  ENOTFOUND: 'the name does not exist (NXDOMAIN)',
  ENODATA: 'no such record',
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
  return new CaresResolver(options);
}

class CaresResolver implements Resolver {
  readonly #limits: ValidationLimits;
  readonly #configured: boolean;
  readonly #hosts: HostsFile;
  readonly #ownAddresses: () => readonly string[];
  readonly #resolvConf = new FileStamp(RESOLV_CONF);
  #channel: dns.Resolver;
  /** A separate channel: a response that c-ares finds malformed aborts all queries in flight. */
  #caaChannel: dns.Resolver;

  constructor(options: ResolverOptions) {
    const { dnsServers = [], limits, hostsFile = HOSTS_FILE } = options;
    this.#ownAddresses =
      options.ownAddresses ?? (() => ownAddresses().map(({ address }) => address));
    this.#limits = limits;
    this.#configured = dnsServers.length > 0;
    this.#hosts = new HostsFile(hostsFile, limits.hostsFileBytes);
    this.#resolvConf.changed();
    this.#channel = this.#open();
    this.#caaChannel = this.#open();
    if (this.#configured) {
      const servers = dnsServers.map(checkedServer);
      this.#channel.setServers(servers);
      this.#caaChannel.setServers(servers);
    }
  }

  async addresses(name: string): Promise<readonly string[]> {
    const fixed = this.#configured ? [] : this.#fixedAddresses(name);
    if (fixed.length > 0) return fixed.filter(isIpv6).concat(fixed.filter((a) => !isIpv6(a)));
    const channel = this.#current();
    const [ipv6, ipv4] = await answersOf(
      [channel.resolve6(name).catch(asError), channel.resolve4(name).catch(asError)],
      this.#limits.otherFamilyMs,
    );
    const found = [ipv6, ipv4].flatMap((answer) => (Array.isArray(answer) ? answer : []));
    if (found.length > 0) return found.map((text) => canonicalIp(text) ?? text);
    throw noAddress(name, ipv6, ipv4);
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

  async texts(name: string): Promise<readonly string[]> {
    let owner = name;
    for (let followed = 0; followed <= this.#limits.cnames; followed++) {
      try {
        const records = await this.#current().resolveTxt(owner);
        if (records.length > 0) return records.map((strings) => strings.join(''));
      } catch (error) {
        if (errorCode(error) !== 'ENODATA') throw lookupFailure('TXT', owner, error);
      }
      const alias = await this.#cname(owner);
      if (alias === undefined) {
        throw new NoSuchRecord('dns', `no TXT record found at ${owner}`, false);
      }
      owner = alias;
    }
    throw failed('dns', `looking up TXT for ${name}: more than ${this.#limits.cnames} CNAMEs`);
  }

  async caa(name: string): Promise<readonly CaaProperty[]> {
    this.#current();
    const channel = this.#caaChannel;
    try {
      return (await channel.resolveCaa(name)).flatMap(readCaaRecord);
    } catch (error) {
      if (isAbsence(error)) return [];
      if (errorCode(error) === 'EBADRESP') return this.#plainCaa(channel, name);
      throw lookupFailure('CAA', name, error);
    }
  }

  /** The fallback for CAA records with an empty value, which c-ares rejects as malformed. */
  async #plainCaa(channel: dns.Resolver, name: string): Promise<readonly CaaProperty[]> {
    const [server = ''] = channel.getServers();
    const address = parseHostPort(server) ?? { host: server, port: DNS_PORT };
    try {
      return await askForCaa(address, name, this.#limits.dnsTimeoutMs);
    } catch (error) {
      throw failed('dns', `looking up CAA for ${name}: ${reasonOf(error)}`);
    }
  }

  cancel(): void {
    this.#channel.cancel();
    this.#caaChannel.cancel();
  }

  /** If a resolver answers a TXT query with only a CNAME, we must follow it ourselves. */
  async #cname(name: string): Promise<string | undefined> {
    try {
      return (await this.#current().resolveCname(name))[0];
    } catch {
      return undefined;
    }
  }

  #current(): dns.Resolver {
    if (!this.#configured && this.#resolvConf.changed()) {
      this.#channel = this.#open();
      this.#caaChannel = this.#open();
    }
    return this.#channel;
  }

  #open(): dns.Resolver {
    return new dns.Resolver({ timeout: this.#limits.dnsTimeoutMs, tries: this.#limits.dnsTries });
  }
}

/**
 * Node returns `{critical: flags, [tag]: value}`, plus `type: 'CAA'` from version 24. Every other
 * member counts as a property, whatever its position, so that a member added in a future version
 * cannot hide a record that forbids issuance. A tag shadowed by Node's own members is unknown.
 */
export function readCaaRecord(record: object): readonly CaaProperty[] {
  const { critical: flags, type: _, ...properties } = record as Record<string, unknown>;
  // RFC 8659 §4.1: bit 0 is the most significant one. A property named "critical" hides the flags.
  const critical = typeof flags !== 'number' || (flags & 0x80) !== 0;
  const found = Object.entries(properties);
  return (found.length > 0 ? found : [['', '']]).map(([tag, value]) => ({
    critical,
    tag: String(tag).toLowerCase(),
    value: String(value),
  }));
}

/**
 * Waits for all lookups, but only briefly once one has succeeded (RFC 8305 §3), because some
 * firewalls and load balancers answer A queries and drop AAAA queries.
 */
function answersOf(
  lookups: readonly Promise<readonly string[] | Error>[],
  patienceMs: number,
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
      } else if (Array.isArray(answer)) timer = setTimeout(resolve, patienceMs, answers);
    };
    for (const [index, lookup] of lookups.entries()) {
      void lookup.then((answer) => take(index, answer));
    }
  });
}

function noAddress(name: string, ipv6: unknown, ipv4: unknown): ProbeFailure {
  // A server failure is more informative than a missing record.
  const errors = [ipv4, ipv6].filter((answer) => answer instanceof Error);
  const telling = errors.find((error) => !isAbsence(error));
  if (telling !== undefined) return lookupFailure('A and AAAA', name, telling);
  const missing = errors.find((error) => errorCode(error) === 'ENOTFOUND');
  if (missing !== undefined) return lookupFailure('A and AAAA', name, missing);
  return failed('dns', `no A or AAAA record found for ${name}`);
}

function lookupFailure(types: string, name: string, error: unknown): ProbeFailure {
  const code = errorCode(error) ?? 'unknown';
  const reason = ownValue(DNS_ERRORS, code) ?? `the lookup failed (${cleaned(code, 40)})`;
  const detail = `looking up ${types} for ${name}: ${reason}`;
  return isAbsence(error) ? new NoSuchRecord('dns', detail, false) : failed('dns', detail);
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

function checkedServer(server: string): string {
  const match = /^(?:\[([^\]]+)\](?::(\d{1,5}))?|([^:]+)(?::(\d{1,5}))?)$/.exec(server);
  const address = canonicalIp(match?.[1] ?? match?.[3] ?? server);
  const port = Number(match?.[2] ?? match?.[4] ?? 53);
  if (address === undefined || port < 1 || port > 65535) {
    throw new RangeError(`DNS server "${server}" is not an IP address with an optional port`);
  }
  return isIpv6(address) ? `[${address}]:${port}` : `${address}:${port}`;
}
