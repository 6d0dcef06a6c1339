// Keeps an installed service able to start after a command that makes it need a password or a PIN.
// Invariant: planning changes nothing, and a file that another service's group may need is left alone.

import { chmodSync, existsSync, lstatSync } from 'node:fs';
import { dirname, matchesGlob, resolve } from 'node:path';
import { isPublic } from '../../../io/files/ownership.ts';
import { hasAcl } from '../../../io/files/replace.ts';
import { makeDurable } from '../../../io/files/sync.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import {
  type KeyAccess,
  PASSWORD_CREDENTIAL,
  passwordFileOf,
} from '../../../io/pki/signer/password.ts';
import { isTokenUri, parseTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { textOption } from '../../cli/command.ts';
import { requireConfig } from '../../cli/server-command.ts';
import type { Config } from '../../config/config.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { thisMachine } from '../../host/machine.ts';
import { approve } from '../ca/cli/plan.ts';
import type { CaCommand } from '../ca/cli/session.ts';
import { accessErrors } from './access-check.ts';
import { InstalledService, runAsService } from './systemd/installed-service.ts';
import {
  isCredential,
  isHidden,
  mustRun,
  SERVICE_USER,
  type System,
  servicePaths,
  thisSystem,
} from './systemd/system.ts';

/** A planned change that lets the service read a file. */
interface AccessGrant {
  readonly file: string;
  /** Describes it, in a plan and once it is done. */
  readonly step: string;
  readonly apply: () => void;
}

/** Like `approve`, and then lets an installed service read the password or PIN that it will need. */
export async function approveWithAccess(
  command: CaCommand,
  steps: readonly string[],
): Promise<boolean> {
  const { config, values, context } = command;
  const loaded = requireConfig(config.schema, textOption(values, 'config'), 'none');
  const grants = planServiceAccess(loaded);
  const plan = { steps: [...grants.map(({ step }) => step), ...steps] };
  if (!(await approve(command, plan))) return false;
  for (const { step, apply } of grants) {
    apply();
    context.stderr(`${step}\n`);
  }
  return true;
}

/** What the service, if there is one, needs in order to start. Throws if that would not be enough. */
export function planServiceAccess(
  loaded: LoadedConfig,
  system: System = thisSystem(),
): readonly AccessGrant[] {
  const service = loaded.file && InstalledService.using(loaded.file, system);
  if (!service) return [];
  const mayShare = thisMachine().isRoot && service.user === SERVICE_USER;
  const grants = mayShare ? passwordGrants(system, loaded.config, service.directory) : [];
  const granted = grants.map(({ file }) => file);
  const errors = accessErrors(loaded, service, granted);
  if (errors.length === 0) return grants;
  const lines = errors.map(({ message, fix }) => `\n${message}; ${fix}`);
  throw new OperatorError(`the service would not start:${lines.join('')}`);
}

/** Runs `akamu` as the user of the service, if that is someone else. Returns the error if it fails. */
export function tryAsService({ file }: LoadedConfig, args: readonly string[]): string | undefined {
  const system = thisSystem();
  const command = [servicePaths(system).command, '/usr/bin/akamu'].find(existsSync);
  if (file === undefined || command === undefined) return undefined;
  const service = InstalledService.using(file, system);
  if (!service?.isOtherUser) return undefined;
  return service.run(command, ...args, '--config', resolve(file));
}

/** Throws if the installed service gets a key password from systemd, and this process has none. */
export function requireServicePassword(
  configFile: string,
  ca: KeyAccess,
  system: System = thisSystem(),
): void {
  const { credentials = [] } = InstalledService.find(configFile, system) ?? {};
  if (passwordFileOf(ca) || !credentials.some((name) => matchesGlob(PASSWORD_CREDENTIAL, name)))
    return;
  throw new OperatorError({
    problem: `the keys must be encrypted with the credential ${PASSWORD_CREDENTIAL}, which only the service gets`,
    fix: 'set key_password_file to a file with the same password',
  });
}

/** For the key passwords and PINs that the service cannot read, as `init` or a plain copy leaves them. */
export function passwordGrants(
  system: System,
  { ca }: Config,
  directory: string,
): readonly AccessGrant[] {
  const named = ca.flatMap(({ keyPasswordFile, keyFile, nextKeyFiles }) => {
    const uris = [keyFile, ...nextKeyFiles].filter(isTokenUri).map((uri) => parseTokenUri(uri));
    return [keyPasswordFile, ...uris.map((uri) => ('message' in uri ? undefined : uri.pinFile))];
  });
  const files = named.flatMap((file) => (file === undefined ? [] : resolve(directory, file)));
  return [...new Set(files)].flatMap((file) => readGrant(system, file) ?? []);
}

function readGrant(system: System, file: string): AccessGrant | undefined {
  if (isCredential(file) || isHidden(system, file)) return undefined;
  const stats = lstatSync(file, { throwIfNoEntry: false });
  if (!stats?.isFile() || hasAcl(file)) return undefined;
  const { password, config } = servicePaths(system);
  const isAkamuFile = file === password || dirname(file) === dirname(config);
  if (!isAkamuFile && stats.gid !== 0 && (stats.mode & 0o070) !== 0) return undefined;
  const passes = (...test: string[]) => runAsService(system, 'test', ...test) === undefined;
  const isExposed = file === password && isPublic(stats);
  if ((passes('-r', file) && !isExposed) || !passes('-x', dirname(file))) return undefined;
  const { group } = InstalledService.planned(system);
  return {
    file,
    step: `let ${isExposed ? 'only ' : ''}the group ${group} read ${file}`,
    apply: () => {
      mustRun(system, 'chown', `${isAkamuFile ? 'root' : ''}:${group}`, file);
      chmodSync(file, (stats.mode & 0o600) | 0o040);
      makeDurable(file);
    },
  };
}
