// Splits configuration changes into those that a reload (SIGHUP) applies and those that need a
// restart. Invariant: every changed key is one or the other; none is silently dropped.

import { issuesWithoutProfile } from '../config/index.ts';
import { sharesAdminPort } from '../config/peer-address.ts';
import type { CaConfig, Config, GossipConfig } from '../config/setting/config.ts';

/**
 * Keys of `server` that take effect at once, as `profiles`, `policy`, `email_challenge`, `notices`, `log.level`,
 * `gossip.peers`, `ca.caa_identities`, `ca.require_profile` and `attestation.devices` do.
 */
export const LIVE_SERVER = [
  'orderExpirySecs',
  'authzExpirySecs',
  'keepAliveSecs',
  'shutdownDelaySecs',
  'validationRetrySecs',
  'challengeTypes',
  'allowSubdomainAuth',
  'httpValidationAllowPrivateIps',
  'validationNetworks',
  'externalAccountRequired',
  'eabKeys',
  'sharedEabKeys',
  'termsOfServiceUrl',
  'websiteUrl',
  'caaIdentities',
  'ariRetryAfterSecs',
  'ariExplanationUrl',
  'trustedProxies',
] as const;

/** The same for `admin`. They apply from the next request. */
export const LIVE_ADMIN = [
  'bootstrapOperatorName',
  'sessionTtlSecs',
  'sessionLockSecs',
  'maxFailedAuth',
  'lockoutDurationSecs',
] as const;

export interface ReloadChanges {
  /** The new active configuration, with only the reloadable changes applied. */
  readonly next: Config;
  /** The keys whose changes were applied. */
  readonly changed: readonly string[];
  /** Changed keys that need a restart, named as in the file: `section.key`. */
  readonly needRestart: readonly string[];
}

/** `started` is the configuration that the listeners were opened with. */
export function reloadChanges(
  current: Config,
  loaded: Config,
  started: Config = current,
): ReloadChanges {
  const server = { ...current.server, ...pick(loaded.server, LIVE_SERVER) };
  const admin = { ...current.admin, ...pick(loaded.admin, LIVE_ADMIN) };
  const log = { ...current.log, level: loaded.log.level };
  const withNewPeers = withPeers(current.gossip, loaded.gossip);
  // The first peer on another host needs the admin port reopened, and this node a new URL.
  const needsPort = sharesAdminPort({ admin, gossip: withNewPeers }) && !sharesAdminPort(started);
  const gossip = needsPort ? current.gossip : withNewPeers;
  const ca = current.ca.map((own) => reloadedCa(current, own, loaded));
  const attestation = { ...current.attestation, devices: loaded.attestation.devices };
  const { profiles, policy, emailChallenge, notices } = loaded;
  const whole = { profiles, policy, emailChallenge, notices };
  const next = { ...current, log, server, admin, gossip, ca, attestation, ...whole };
  return { next, changed: differences(current, next), needRestart: differences(next, loaded) };
}

function reloadedCa(current: Config, own: CaConfig, loaded: Config): CaConfig {
  const next = loaded.ca.find(({ id }) => id === own.id);
  const { caaIdentities } = next ?? own;
  if (next?.isDefault === own.isDefault) {
    return { ...own, caaIdentities, requireProfile: next.requireProfile };
  }
  // It keeps its role until a restart, and must not open up because its profiles are gone.
  const requireProfile = issuesWithoutProfile(current, own) ? own.requireProfile : true;
  return { ...own, caaIdentities, requireProfile };
}

/** The peer list can be reloaded, but adding or removing [gossip] needs a restart. */
function withPeers(
  current: GossipConfig | undefined,
  loaded: GossipConfig | undefined,
): GossipConfig | undefined {
  if (current === undefined || loaded === undefined) return current;
  return { ...current, peers: loaded.peers };
}

function pick<T extends object, K extends keyof T>(from: T, keys: readonly K[]): Pick<T, K> {
  return Object.fromEntries(keys.map((key) => [key, from[key]])) as Pick<T, K>;
}

/** Paths of the leaves in which two configurations differ. */
function differences(left: unknown, right: unknown, path: readonly string[] = []): string[] {
  if (isBranch(left) && isBranch(right)) {
    const names = [...new Set([...Object.keys(left), ...Object.keys(right)])];
    return names.flatMap((name) => differences(left[name], right[name], [...path, name]));
  }
  return text(left) === text(right) ? [] : [path.map(keyOf).join('.')];
}

/** A list of strings is a single value; a list of sections is not. */
function isBranch(value: unknown): value is { readonly [name: string]: unknown } {
  if (Array.isArray(value)) return value.some(isBranch);
  return typeof value === 'object' && value !== null && !(value instanceof Map);
}

function text(value: unknown): string {
  const plain = (_: string, each: unknown): unknown => (each instanceof Map ? [...each] : each);
  return JSON.stringify(value, plain) ?? 'undefined';
}

/** Converts `listenAddr` to `listen_addr`. */
function keyOf(field: string): string {
  return field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
