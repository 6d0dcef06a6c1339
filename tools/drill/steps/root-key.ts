// Where the operator keeps root keys, and how commands get them.

import { renameSync } from 'node:fs';
import type { Root } from '../model.ts';
import { ROOT_KEY_FILE } from '../node.ts';
import type { Context } from './step.ts';

/** Only the options that the manual requires. */
export function rootKeyOptions(
  { model, node }: Context,
  root: Root = model.hierarchy.root,
): string {
  if (root.keyFile === node.path(ROOT_KEY_FILE)) return '';
  const hasOwnPassword = root.passwordFile && root.passwordFile !== model.protection.passwordFile;
  const password = hasOwnPassword ? ` --root-password-file ${root.passwordFile}` : '';
  return `--root-key ${root.keyFile}${password}`;
}

export function isOnline({ keyFile }: Root): boolean {
  return keyFile.endsWith(ROOT_KEY_FILE);
}

/** Moves the root key to the safe, if it is on this node. */
export function saveRootKey({ model, site, node }: Context): void {
  const { root } = model.first;
  if (root.keyFile !== node.path(ROOT_KEY_FILE)) return;
  root.keyFile = site.safe.path('first-root.key');
  renameSync(node.path(ROOT_KEY_FILE), root.keyFile);
}
