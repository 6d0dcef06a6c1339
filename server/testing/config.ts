// Reads configurations with the settings of all features, for tests.

import { loadConfig as load } from '../config/load.ts';
import { readConfig as read } from '../config/read.ts';
import { loadSchema } from '../config/schema.ts';
// Tests compile against declaration files, which do not follow the features' lazy imports.
import type {} from '../features/acme/settings/server.ts';
import type {} from '../features/audit/settings.ts';
import type {} from '../features/retention/settings.ts';
import { FEATURES } from '../features.ts';

export const SCHEMA = await loadSchema(FEATURES);

export const readConfig = read.bind(undefined, SCHEMA);
export const loadConfig = load.bind(undefined, SCHEMA);
