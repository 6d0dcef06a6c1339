// The steps that protect the keys of an existing CA (docs/guide/keys.md, docs/topics/hsm.md).

import { cpSync, readFileSync, rmSync } from 'node:fs';
import type { Model } from '../model.ts';
import { KEY_FILE, KEY_PASSWORD_FILE, type Node } from '../node.ts';
import { expect } from '../violation.ts';
import { isOnline, saveRootKey } from './root-key.ts';
import type { Context, Step } from './step.ts';

export const PROTECTION_STEPS: readonly Step[] = [
  {
    name: 'take the root key offline',
    weight: 3,
    isPossible: ({ first }) => isOnline(first.root),
    run: async (context) => {
      for (const node of context.site.nodes) saveRootKey({ ...context, node });
    },
  },
  { name: 'encrypt', weight: 2, isPossible: hasKeyFile, run: encrypt },
  {
    name: 'move the key into a token',
    isPossible: (model) => hasKeyFile(model) && model.hasFirstKey,
    run: moveIntoToken,
  },
];

export function requirePassword(node: Node, passwordFile: string): void {
  cpSync(passwordFile, node.path(KEY_PASSWORD_FILE));
  node.configureCa({ key_password_file: KEY_PASSWORD_FILE, require_encrypted_key: true });
}

function hasKeyFile({ protection, secondRoot }: Model): boolean {
  // The second CA's key would reveal what the first one protects.
  return !protection.isInToken && secondRoot === undefined;
}

/** Sets a password, or changes it. */
async function encrypt({ model, site }: Context): Promise<void> {
  const old = model.protection.passwordFile;
  const passwordFile = site.newPassword();
  for (const node of site.nodes) {
    requirePassword(node, passwordFile);
    if (old) await node.refuse('ca encrypt', /--old-password-file/);
    await node.run(old ? `ca encrypt --old-password-file ${old}` : 'ca encrypt');
    expect(readFileSync(node.path(KEY_FILE)).includes('ENCRYPTED'), 'the key file is encrypted');
    await node.restart();
  }
  model.protection = { ...model.protection, passwordFile };
  if (isOnline(model.first.root)) model.first.root.passwordFile = passwordFile;
}

async function moveIntoToken({ model, site }: Context): Promise<void> {
  for (const node of site.nodes) {
    node.configureCa({ key_file: site.tokenUri('issuing') });
    await node.run(`ca token --import ${KEY_FILE}`);
    await node.restart();
    rmSync(node.path(KEY_FILE));
  }
  model.protection = { ...model.protection, isInToken: true };
}
