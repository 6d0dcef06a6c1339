// The configuration's public interface: its type, the parser, the file loader and the example.
// Invariant: only re-exports.

export {
  type DatabaseTarget,
  type ListenAddress,
  parseDatabaseUrl,
  parseListenAddress,
  parseSyslogAddress,
  type SyslogAddress,
} from '../../io/address.ts';
export { effectiveConfig } from './effective.ts';
export { type ConfigError, renderErrors } from './error.ts';
export { exampleConfig } from './example.ts';
export { unenforceableProfiles } from './imposed-profiles.ts';
export { DEFAULT_CONFIG_FILE, type LoadedConfig, type LoadResult, loadConfig } from './load.ts';
export { openings, withoutSettings } from './openings.ts';
export {
  isRetired,
  issuesWithoutProfile,
  profilesIn,
  validitySecsOf,
} from './profile-relations.ts';
export { type ConfigResult, readConfig } from './read.ts';
export type { WantedSecrets } from './secret-source.ts';
export type * from './setting/config.ts';
export { warningsOf } from './warnings.ts';
