// Options that many commands of `akamu` share, so that each means the same everywhere.

import type { Option } from './command.ts';

export const HELP: Option = { name: 'help', short: 'h', doc: 'Show this help.' };

export const VERSION: Option = { name: 'version', short: 'V', doc: 'Show the version.' };

export const GLOBAL_OPTIONS: readonly Option[] = [HELP, VERSION];

/** For commands that work with a configuration, whether a server runs or not. */
export const CONFIG: Option = {
  name: 'config',
  short: 'c',
  value: 'FILE',
  doc: 'Config file. Default: ./akamu.toml if it exists, otherwise built-in defaults.',
};

/** For commands that call the running local server. */
export const SERVER_CONFIG: Option = {
  ...CONFIG,
  doc: "The server's config file. Default: ./akamu.toml, or that of the installed service.",
};

/** For commands that work with the database and the keys of a node. */
export const LOCAL_OPTIONS: readonly Option[] = [
  SERVER_CONFIG,
  {
    name: 'server',
    value: 'URL',
    doc: 'Must point to this host: the command needs the local database and keys.',
  },
];

/** For commands that can also call a remote node. */
export const SERVER_OPTIONS: readonly Option[] = [
  SERVER_CONFIG,
  {
    name: 'server',
    value: 'URL',
    doc:
      'Admin URL of a remote node, such as https://node1:8081. Default: $AKAMU_SERVER, ' +
      'otherwise the local server.',
  },
  {
    name: 'token-file',
    value: 'FILE',
    doc: 'File containing your operator token. Default: the token in $AKAMU_TOKEN.',
  },
  {
    name: 'root-file',
    value: 'FILE',
    doc: 'Root CA certificate for verifying the remote node. Default: $AKAMU_ROOT_FILE.',
  },
];

export const JSON_OPTION: Option = { name: 'json', doc: 'Print the result as JSON.' };

export const DRY_RUN: Option = { name: 'dry-run', doc: 'Show the plan, and change nothing.' };

export const YES: Option = { name: 'yes', short: 'y', doc: 'Skip the confirmation prompt.' };

export const LIMIT: Option = {
  name: 'limit',
  value: 'COUNT',
  doc: 'Maximum number of results. Default: 50.',
};

export const FORCE: Option = { name: 'force', doc: 'Overwrite the file if it exists.' };

export const NEW_CONFIG: Option = {
  ...CONFIG,
  writes: 'always',
  doc: 'Config file to create. Default: ./akamu.toml.',
};
