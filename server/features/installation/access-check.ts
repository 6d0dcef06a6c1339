// Checks that the server can get at its files: as the installed service if the config file is the
// service's, and otherwise as the current user.
// Invariant: the kernel decides about permissions, so groups and ACLs count.

import { accessSync, constants, existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { adviceText } from '../../../core/lib/explanation.ts';
import { realPathOf } from '../../../io/files/links.ts';
import { permissionAdvice } from '../../../io/files/permission-advice.ts';
import { shellWord } from '../../../io/printable.ts';
import type { FileWarning } from '../../config/file-settings.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { Violation } from '../../config/violation.ts';
import { type Access, isMissing, requiredAccess } from './required-access.ts';
import { serviceUser } from './server-user.ts';
import type { InstalledService } from './systemd/installed-service.ts';
import { isCredential, isWithin } from './systemd/system.ts';

const PERMISSIONS = { r: constants.R_OK, w: constants.W_OK, x: constants.X_OK };
/** Each process has its own. */
const STREAMS = /^\/(?:dev\/(?:std|fd\/)|proc\/self\/)/;

/** `granted`: files that the service is about to get access to. */
export function accessErrors(
  { config, file }: LoadedConfig,
  service: InstalledService | undefined,
  granted: readonly string[] = [],
): readonly Violation[] {
  const own: Access[] = service && file ? [{ path: [], file, mode: 'read' }] : [];
  const errors = new Map<string, Violation>();
  for (const { path, file: named, mode } of [...own, ...requiredAccess(config)]) {
    const target = resolve(service?.directory ?? '', named);
    const error = granted.includes(target) ? undefined : accessError(target, mode, service);
    if (error && !errors.has(error.message)) errors.set(error.message, { ...error, paths: [path] });
  }
  return [...errors.values()];
}

export function accessError(
  file: string,
  mode: Access['mode'],
  service: InstalledService | undefined,
): FileWarning | undefined {
  if (isCredential(file) || STREAMS.test(file) || service?.isMounted(file)) return undefined;
  const isWritten = mode !== 'read';
  // A config file may be checked before it is installed with the stock unit.
  const managed = service?.managedDirectories ?? ['/run/akamu'];
  if (isWritten && managed.some((each) => isWithin(each, file) && isMissing(each)))
    return undefined;
  const target = mode === 'create' ? nearestExisting(file) : file;
  if (isMissing(target)) {
    const message = `${target}: no such ${isWritten ? 'directory' : 'file'}`;
    return { message, fix: isWritten ? 'create it' : 'check the path' };
  }
  const action = `${isWritten ? 'write to' : 'read'} ${target}`;
  const isVisible = existsSync(target);
  const sandbox =
    service?.sandboxError(target, false) ??
    service?.sandboxError(isVisible ? realpathSync(target) : target, isWritten);
  if (sandbox !== undefined) {
    return { message: `the service cannot ${action}: ${sandbox.reason}`, fix: sandbox.fix };
  }
  const isDirectory = isVisible && statSync(target).isDirectory();
  const needed = !isWritten
    ? (['r'] as const)
    : isDirectory
      ? (['w', 'x'] as const)
      : (['w'] as const);
  if (needed.every((permission) => canAccess(permission, target, service))) return undefined;
  if (service !== undefined) return serviceDenial(target, isWritten, service);
  const fix = "give this user access, or run this as the server's user";
  return { message: `this user cannot ${action}`, fix };
}

/** Advises a command only for a regular file or the service's own directory, as others may be shared. */
function serviceDenial(target: string, isWritten: boolean, service: InstalledService): FileWarning {
  const cannot = `the user ${service.user} cannot`;
  const message = `${cannot} ${isWritten ? 'write to' : 'read'} ${target}`;
  const parents = [target, realPathOf(target)].flatMap(ancestorsOf);
  const blocker = parents.find((each) => !canAccess('x', each, service)) ?? target;
  const stats = existsSync(blocker) ? statSync(blocker) : undefined;
  const isOwn = service.managedDirectories.some((directory) =>
    isWithin(realPathOf(directory), realPathOf(blocker)),
  );
  if (stats?.isFile() && blocker === target) {
    const use = !isWritten ? 'read' : isOwn ? 'own' : 'write';
    return { message, fix: adviceText(permissionAdvice(target, use, serviceUser(service))) };
  }
  if (blocker === dirname(service.installedConfig)) {
    const command = `akamu service install --config ${shellWord(service.installedConfig)}`;
    return { message, fix: adviceText({ fix: 'run as root', command }) };
  }
  if (stats?.isDirectory() && isOwn) {
    const advice = permissionAdvice(blocker, 'own', serviceUser(service));
    return { message: `${cannot} write to ${blocker}`, fix: adviceText(advice) };
  }
  const fix = `give that user access to ${blocker}, or use a path in ${service.directory}. To see the permissions, run`;
  return { message, fix: adviceText({ fix, command: `namei -l ${shellWord(target)}` }) };
}

/** From the root down. */
function ancestorsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === path ? [] : [...ancestorsOf(parent), parent];
}

function nearestExisting(path: string): string {
  return isMissing(path) ? nearestExisting(dirname(path)) : path;
}

function canAccess(
  permission: keyof typeof PERMISSIONS,
  file: string,
  service: InstalledService | undefined,
): boolean {
  if (service?.isOtherUser) return service.test(permission, file);
  try {
    accessSync(file, PERMISSIONS[permission]);
    return true;
  } catch {
    return false;
  }
}
