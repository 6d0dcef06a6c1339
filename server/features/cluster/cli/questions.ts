// The questions that `akamu init` asks, with their default answers.
// Invariant: every default passes its own validation, and an invalid answer is rejected with a
// reason. An empty default means that there is none.

import { readDnsName, readIpAddress } from '../../../../core/lib/names/identifier.ts';
import { parseNetwork } from '../../../../core/lib/names/ip-network.ts';
import { constraintViolation } from '../../../../core/lib/names/name-constraints.ts';
import { isWildcard } from '../../../../io/address.ts';
import { widensPolicy } from '../../../../io/http/address-policy.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { isLoopbackHost } from '../../../../io/own-addresses.ts';
import { printableData } from '../../../../io/printable.ts';
import { type OptionValues, textOption } from '../../../cli/command.ts';
import { checkFormat, type FormatError } from '../../../config/setting/format.ts';
import { RESERVED_PORTS } from '../../../config/starter.ts';
import type { Machine } from '../../../host/machine.ts';
import { MAX_CONSTRAINTS } from '../../ca/settings/cas.ts';

export interface Question<T> {
  readonly text: string;
  readonly proposal: string;
  /** The parsed answer, or why it is invalid. */
  readonly read: (answer: string) => { readonly value: T } | FormatError;
}

/** Names in certificates have 64 characters at most, and " CA" takes three. */
const MAX_DOMAIN_LENGTH = 61;
const NONE = 'none';

export const CLUSTER_QUESTION: Question<boolean> = {
  text: 'Is this the first node of a cluster behind a load balancer? If not, you can\nstill add nodes later, under one DNS name.',
  proposal: 'no',
  read: (answer) => {
    if (/^(?:y|yes|n|no)$/i.test(answer)) return { value: /^y/i.test(answer) };
    return { message: 'that is neither yes nor no', fix: 'enter yes or no' };
  },
};

export const KEY_REPLICATION_QUESTION: Question<boolean> = {
  ...CLUSTER_QUESTION,
  text: 'Forbid replicating CA keys between nodes? When you replace a key, you then copy\nthe new one to each node yourself.',
};

/** `name` is this machine's, which is no default for a cluster: clients must outlive the machine. */
export function hostQuestion(name: string, isCluster: boolean = false): Question<string> {
  const advice = isCluster
    ? "Enter the load balancer's name, not this machine's."
    : "A DNS alias is better than this machine's name: it can move to a cluster later.";
  return {
    text: `Which hostname will clients use to reach the CA?\n${advice}`,
    proposal: isCluster ? '' : name,
    read: (answer) => {
      const fix = 'enter a hostname such as acme.example.com, or an IP address';
      if (answer === '') return { message: 'a cluster needs the hostname that clients use', fix };
      if (/\/|^[^:]*:\d*$/.test(answer)) {
        return { message: 'that is not a plain hostname', fix: `${fix}, without a scheme or port` };
      }
      const address = readIpAddress(answer);
      const read = address.ok ? address : readDnsName(answer);
      if (!read.ok) return { message: read.reason, fix };
      const { value } = read.value;
      return value.startsWith('*')
        ? { message: 'the hostname cannot be a wildcard', fix }
        : { value };
    },
  };
}

export function portQuestion(proposal: number): Question<number> {
  return {
    text:
      'Which port will clients use? With 443, the CRL URL in every certificate uses\n' +
      'port 80, and Akamu must run as a service or as root. Otherwise it uses 8080.',
    proposal: String(proposal),
    read: (answer) => {
      const value = Number(answer);
      const fix = 'enter a port such as 443 or 8443';
      if (!/^[1-9]\d*$/.test(answer) || value > 65_535)
        return { message: 'that is not a port number', fix };
      return RESERVED_PORTS.includes(value)
        ? { message: `port ${value} is reserved for another listener`, fix }
        : { value };
    },
  };
}

export function nameQuestion(host: string): Question<string> {
  return {
    text: 'What should the CA be called? You cannot change this name later.',
    proposal: `${organizationDomain(host)} CA`,
    read: (answer) => {
      const problem = checkFormat('operator-name', answer);
      if (problem === undefined) return { value: answer };
      return { ...problem, message: `the name ${problem.message}` };
    },
  };
}

function exampleConstraints(host: string): string {
  if (parseNetwork(host)) return `example.com, ${host}`;
  const domain = organizationDomain(host);
  return `${includesHost(domain, host) ? domain : host}, 10.0.0.0/8`;
}

/** The CA must be able to certify its own host. */
export function constraintsQuestion(host: string): Question<readonly string[]> {
  return {
    text:
      'Limit the CA to certain domains and networks (name constraints)? Then even a\n' +
      'stolen CA key cannot impersonate other sites, but adding a name takes a new\n' +
      `root CA. For example: ${exampleConstraints(host)}`,
    proposal: NONE,
    read: (answer) => {
      const names = listIn(answer.toLowerCase());
      for (const text of names) {
        const problem = checkFormat('name-or-network', text);
        if (problem) return { ...problem, message: `"${text}" ${problem.message}` };
      }
      if (names.length > MAX_CONSTRAINTS) {
        return {
          message: `that is more than ${MAX_CONSTRAINTS} names`,
          fix: 'list parent domains',
        };
      }
      if (names.length === 0 || names.some((name) => includesHost(name, host)))
        return { value: names };
      const message = `clients would reject the CA's own certificate for ${host}`;
      return { message, fix: `add ${host} to the list` };
    },
  };
}

/** The answer is a path, or empty for none. */
export const PASSWORD_QUESTION: Question<string> = {
  text:
    'Encrypt the CA keys? Enter the path of a password file, which is created if it\n' +
    'does not exist. Keep it apart from the keys and their backups.',
  proposal: NONE,
  read: (answer) => {
    if (/^(?:none|no?)$/i.test(answer)) return { value: '' };
    const fix = `enter a path such as /etc/akamu-key-password, or ${NONE}`;
    if (/^(?:y|yes|-)$/i.test(answer)) return { message: 'that is not a path', fix };
    const problem = checkFormat('path', answer);
    return problem ? { ...problem, message: `the path ${problem.message}` } : { value: answer };
  },
};

function includesHost(name: string, host: string): boolean {
  const type = parseNetwork(host) === undefined ? 'dns' : 'ip';
  const constraints = { permitted: { [type]: [name.replace(/^\*/, '')] }, excluded: {} };
  return constraintViolation([constraints], { type, value: host }) === undefined;
}

function listIn(answer: string): readonly string[] {
  return answer === NONE ? [] : answer.split(/[\s,;]+/).filter((each) => each !== '');
}

export function networksQuestion(
  host: string,
  { privateNetworks }: Machine,
): Question<readonly string[]> {
  const proposed = isLoopbackHost(host) ? ['127.0.0.0/8', '::1'] : privateNetworks;
  return {
    text: 'Which private networks may the CA connect to when it validates hosts?',
    proposal: proposed.length === 0 ? NONE : proposed.join(', '),
    read: (answer) => {
      const networks = listIn(answer);
      for (const text of networks) {
        const problem = checkFormat('network', text);
        if (problem) return { ...problem, message: `"${text}" ${problem.message}` };
        if (!widensPolicy(parseNetwork(text)!)) {
          const fix = 'remove it: public addresses are always allowed';
          return { message: `"${text}" contains no private addresses`, fix };
        }
      }
      return { value: networks };
    },
  };
}

/** `addresses` are this machine's, the most likely one first. */
export function addressQuestion(addresses: readonly string[]): Question<string> {
  return {
    text: 'At which IP address will the other nodes reach this one?',
    proposal: addresses[0] ?? '',
    read: (answer) => {
      const address = readIpAddress(answer);
      if (address.ok && !isWildcard(address.value.value)) return { value: address.value.value };
      const message = "this host's IP address is needed";
      return { message, fix: 'enter a single address without a port, such as 10.0.0.1' };
    },
  };
}

/** The value of an option, or else the default. Throws an OperatorError if it is invalid. */
export function requireAnswer<T>(question: Question<T>, option: string, values: OptionValues): T {
  const result = question.read(textOption(values, option)?.trim() ?? question.proposal);
  if ('value' in result) return result.value;
  throw new OperatorError(
    printableData({ problem: `--${option}: ${result.message}`, fix: result.fix }),
  );
}

/** The organization's domain: `corp.example` for `acme.corp.example`. */
export function organizationDomain(host: string): string {
  const labels = host.split('.');
  const domain = labels.length > 2 ? labels.slice(1).join('.') : host;
  const isName = !readIpAddress(host).ok && !isLoopbackHost(host);
  return isName && domain.length <= MAX_DOMAIN_LENGTH ? domain : 'Private';
}
