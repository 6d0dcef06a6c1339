// The schema of every error response of the admin API.

import type { ConfigError } from '../config/error.ts';
import { ADMIN_ERRORS } from './errors.ts';
import {
  choice,
  flag,
  integer,
  list,
  object,
  optional,
  type Schema,
  text,
  texts,
} from './schema.ts';

const CONFIG_ERROR = object<ConfigError>('ConfigError', 'An error in the config file.', {
  file: text('File path.'),
  line: integer('Line number, starting at 1. 0 if the error is not tied to a line.'),
  column: integer('Column number, starting at 1.'),
  message: text('What is wrong.'),
  fix: text('How to fix it.'),
  excerpt: texts('Always empty: the API does not reveal the contents of the file.'),
});

const CODES = ADMIN_ERRORS.map(({ code, status, meaning }) => {
  return `* \`${code}\` (${status}): ${meaning}`;
});

export const ERROR: Schema = object('Error', 'The request failed.', {
  code: choice(
    ADMIN_ERRORS.map(({ code }) => code),
    `Stable error code.\n\n${CODES.join('\n')}`,
  ),
  error: text('What is wrong. The wording can change between versions.'),
  fix: text('How to fix it. The wording can change between versions.'),
  advice: optional(
    object('Advice', 'The two parts of `fix`, if it ends in a command.', {
      fix: text('The text before the command.'),
      command: text('The command.'),
    }),
  ),
  field: optional(text('The invalid field or query parameter, if known.')),
  isDuplicate: optional(flag('True if this node has stopped because a copy of it is running.')),
  mistakes: optional(list(CONFIG_ERROR, 'Only with `invalid_config`.')),
});
