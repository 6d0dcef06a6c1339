// Options that many commands of `akamu` share, so that each means the same everywhere.

import type { Option } from './command.ts';

/** For commands that work with a configuration, whether a server runs or not. */
export const CONFIG: Option = {
  name: 'config',
  short: 'c',
  value: 'FILE',
  doc: 'The configuration file; without it ./akamu.toml if there is one, else built-in defaults.',
};

/** For commands that ask the running server of this host. */
export const SERVER_CONFIG: Option = {
  name: 'config',
  short: 'c',
  value: 'FILE',
  doc: 'The configuration file of the server; without it ./akamu.toml if there is one.',
};

/** For commands that work with the database and the keys of a node. */
export const HERE_OPTIONS: readonly Option[] = [
  SERVER_CONFIG,
  {
    name: 'server',
    value: 'URL',
    doc: 'Only a node of this host: its database and its keys never leave it.',
  },
];

/** For commands that any node of any host can answer. */
export const SERVER_OPTIONS: readonly Option[] = [
  SERVER_CONFIG,
  {
    name: 'server',
    value: 'URL',
    doc: 'Ask this node of another host, such as https://node1:8081; AKAMU_SERVER does the same.',
  },
  {
    name: 'token-file',
    value: 'FILE',
    doc: 'Who you are: a file with the token of an operator; AKAMU_TOKEN may hold it instead.',
  },
  {
    name: 'root-file',
    value: 'FILE',
    doc: 'The root certificate of the CA, by which that node is known; AKAMU_ROOT_FILE does the same.',
  },
];

export const JSON_OPTION: Option = { name: 'json', doc: 'Write the answer as JSON.' };
