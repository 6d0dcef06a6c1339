// What the installed unit and its drop-ins say about the service: its user, and the files that its
// sandbox hides or makes read-only (systemd.exec(5)). It reads the files, so systemd need not run.

import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { errorCode } from '../../../../core/lib/errors.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { DEFAULT_CONFIG_FILE } from '../../../config/load.ts';
import { HIDDEN, isWithin, lookUp, SERVICE_USER, type System, servicePaths } from './system.ts';

export const BACKUP_TIMER = 'akamu-backup.timer';

/** A word of OnCalendar that selects weekdays, dates or longer periods: systemd.time(7). */
const SKIPS_DAYS = /^(?:mon|tue|wed|thu|fri|sat|sun|weekly|quarterly|yearly|\w*annually)|[-~]\d/i;

/** The settings for which systemd creates a directory, and where. */
const MANAGED = {
  StateDirectory: 'var/lib',
  RuntimeDirectory: 'run',
  LogsDirectory: 'var/log',
  CacheDirectory: 'var/cache',
};
const ENABLED: readonly string[] = ['yes', 'true', 'on', '1', 'tmpfs', 'disconnected'];

export class InstalledService {
  readonly #system: System;
  readonly #settings: ReadonlyMap<string, readonly string[]>;

  /** The service that runs with this config file, if any. */
  static find(configFile: string, system: System): InstalledService | undefined {
    const { unit } = servicePaths(system);
    if (!existsSync(unit) || !existsSync(configFile)) return undefined;
    const service = new InstalledService(system, readUnit(unit, textOf(unit)));
    return service.#uses(configFile) ? service : undefined;
  }

  /** Like `find`, for checking access as the service's user. Throws if that user cannot be assumed. */
  static using(configFile: string, system: System): InstalledService | undefined {
    const service = InstalledService.find(configFile, system);
    // A dynamic user exists only while the service runs.
    if (service === undefined || service.#isEnabled('DynamicUser')) return undefined;
    const { user, isOtherUser } = service;
    const failure = isOtherUser ? system.run('runuser', '-u', user, '--', 'true') : undefined;
    if (failure === undefined) return service;
    throw new OperatorError({
      problem: `cannot check the files as the user ${user} (${failure})`,
      fix: 'use sudo',
    });
  }

  /** The user and groups that the installer's unit has, once the host's drop-ins apply. */
  static planned(system: System): InstalledService {
    const stock = `User=${SERVICE_USER}\nGroup=${SERVICE_USER}`;
    return new InstalledService(system, readUnit(servicePaths(system).unit, stock));
  }

  private constructor(system: System, settings: ReadonlyMap<string, readonly string[]>) {
    this.#system = system;
    this.#settings = settings;
  }

  get user(): string {
    return nameOf('passwd', this.#words('User').at(-1) ?? 'root');
  }

  get group(): string {
    return this.#words('Group').at(-1) ?? lookUp('id', '-g', this.user) ?? this.user;
  }

  /** Those that the unit names. */
  get groups(): readonly string[] {
    return [...this.#words('Group').slice(-1), ...this.#words('SupplementaryGroups')].map((group) =>
      nameOf('group', group),
    );
  }

  /** Where the installer puts the config file. */
  get installedConfig(): string {
    return servicePaths(this.#system).config;
  }

  get isOtherUser(): boolean {
    return userInfo().username !== this.user;
  }

  get directory(): string {
    return this.#paths('WorkingDirectory').at(-1) ?? '/';
  }

  /** The names of its systemd credentials, or patterns for them. */
  get credentials(): readonly string[] {
    const settings = [...this.#settings].filter(([name]) => name.includes('Credential'));
    return settings.flatMap(([, words]) => words.map((word) => word.split(':')[0]!));
  }

  get managedDirectories(): readonly string[] {
    return Object.entries(MANAGED).flatMap(([setting, parent]) => {
      return this.#words(setting).map((name) => join(this.#system.root, parent, name));
    });
  }

  /** Whether the unit mounts something there, so that the host's view of the file says nothing. */
  isMounted(file: string): boolean {
    return [...this.#paths('BindPaths'), ...this.#paths('BindReadOnlyPaths')].some((mount) => {
      return isWithin(mount.split(':')[1] ?? mount, file);
    });
  }

  /** Whether systemd fails the start if the volume with this directory is missing. */
  requires(directory: string): boolean {
    const isRequiredMount = this.#words('RequiresMountsFor').some((each) =>
      isWithin(each, directory),
    );
    return isRequiredMount || this.#words('ReadWritePaths').includes(directory);
  }

  sandboxError(file: string, isWritten: boolean) {
    const isBelow = (directory: string) => isWithin(join(this.#system.root, directory), file);
    for (const [setting, directories] of Object.entries(HIDDEN)) {
      if (!this.#isEnabled(setting) || !directories.some(isBelow)) continue;
      return { reason: `${setting} hides it`, fix: `move it to ${this.directory}` };
    }
    if (!isWritten || this.#words('ProtectSystem').at(-1) !== 'strict') return undefined;
    const writable = ['/dev', ...this.managedDirectories, ...this.#paths('ReadWritePaths')];
    // Names come first, because another of these paths may be on a volume that hangs.
    const likely = writable.filter((each) => isWithin(each, file));
    if (
      [...likely, ...writable].some(
        (each) => existsSync(each) && isWithin(realpathSync(each), file),
      )
    )
      return undefined;
    const fix = 'add it to ReadWritePaths with: systemctl edit akamu';
    return { reason: 'ProtectSystem makes it read-only', fix };
  }

  test(permission: 'r' | 'w' | 'x', file: string): boolean {
    return this.run('test', `-${permission}`, file) === undefined;
  }

  /** Like `System.run`, as the service's user: with its own groups, and failing that with the unit's. */
  run(...command: readonly string[]): string | undefined {
    const runWith = (groups: readonly string[]) => {
      const identity = ['-u', this.user, ...groups.flatMap((group) => ['-G', group])];
      return this.#system.run('runuser', ...identity, '--', ...command);
    };
    const failure = runWith([]);
    return failure === undefined || runWith(this.groups) === undefined ? undefined : failure;
  }

  #uses(configFile: string): boolean {
    const named = optionValue(this.#words('ExecStart'), '--config', '-c');
    const own = resolve(this.directory, named ?? DEFAULT_CONFIG_FILE);
    return existsSync(own) && realpathSync(own) === realpathSync(configFile);
  }

  #words(setting: string): readonly string[] {
    return this.#settings.get(setting) ?? [];
  }

  #paths(setting: string): readonly string[] {
    return this.#words(setting).map((word) => word.replace(/^[-+]{1,2}/, ''));
  }

  #isEnabled(setting: string): boolean {
    return ENABLED.includes(this.#words(setting).at(-1) ?? '');
  }
}

/** Like `System.run`, but as the service's user. */
export function runAsService(system: System, ...command: readonly string[]): string | undefined {
  return InstalledService.planned(system).run(...command);
}

/** The value that a unit's command gives to one of these options. */
export function optionValue(
  command: readonly string[],
  ...options: readonly string[]
): string | undefined {
  const words = command.flatMap((word) => word.split('='));
  return words.find((_, index) => options.includes(words[index - 1] ?? ''));
}

/** systemd accepts a numeric ID, but runuser does not. */
function nameOf(table: 'passwd' | 'group', id: string): string {
  return /^\d+$/.test(id) ? (lookUp('getent', table, id)?.split(':')[0] ?? id) : id;
}

function textOf(file: string): string {
  return ifReadable(() => readFileSync(file, 'utf8')) ?? '';
}

/** The words of each setting. Assignments add up, and an empty one resets the setting. */
export function readUnit(unit: string, unitText: string): ReadonlyMap<string, readonly string[]> {
  const names = ifReadable(() => readdirSync(`${unit}.d`).sort()) ?? [];
  const dropIns = names
    .filter((name) => name.endsWith('.conf'))
    .map((name) => join(`${unit}.d`, name));
  const text = [unitText, ...dropIns.map(textOf)].join('\n');
  const settings = new Map<string, string[]>();
  for (const line of text.replaceAll('\\\n', ' ').split('\n')) {
    const [, name, value = ''] = /^(\w+) *=(.*)/.exec(line.trim()) ?? [];
    if (name === undefined) continue;
    // Every other part is in quotes.
    const words = value
      .replaceAll('%%', '%')
      .split('"')
      .flatMap((part, index) => (index % 2 === 1 ? part : (part.match(/\S+/g) ?? [])));
    if (words.length === 0 || !settings.has(name)) settings.set(name, []);
    for (const word of words) settings.get(name)!.push(word);
  }
  return settings;
}

/** A drop-in with secrets may be for root only, which must not stop others from running commands. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (errorCode(error) === 'EACCES' || errorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** When the timer was enabled. Undefined unless it runs daily, for the node with this config file. */
export function nightlySinceMs(system: System, configFile: string): number | undefined {
  const units = dirname(servicePaths(system).unit);
  const link = join(units, 'timers.target.wants', BACKUP_TIMER);
  if (!existsSync(link) || !InstalledService.find(configFile, system)) return undefined;
  const settings = readUnit(join(units, BACKUP_TIMER), readFileSync(link, 'utf8'));
  const calendar = settings.get('OnCalendar') ?? [];
  const skipsDays = calendar.length === 0 || calendar.some((word) => SKIPS_DAYS.test(word));
  return calendar.includes('daily') || !skipsDays ? lstatSync(link).mtimeMs : undefined;
}
