// The database schema, as a list of migrations with SQL for each dialect.
// Invariant: a released migration is never edited; changes are appended as new migrations.
// MariaDB runs each step in its own transaction, so its steps must be safe to rerun after a crash.
// Never here: connections, the table definitions (tables.ts).

import { searchTerms } from './search-terms.ts';
import { MARIADB_TABLES, POSTGRES_TABLES, SQLITE_TABLES } from './tables.ts';
import {
  type Dialect,
  nodeKeysView,
  plainSqliteViews,
  profileViews,
  raisedReasonView,
  recordViews,
  VIEW_NAMES,
} from './views.ts';

export interface Migration extends Readonly<Record<Dialect, readonly string[]>> {
  /** 1, 2, 3… without a gap. */
  readonly version: number;
  /** What it does, for the operator who reads table `migrations`. */
  readonly title: string;
}

export const MIGRATIONS: readonly Migration[] = [
  {
    version: 1,
    title: 'records, small facts and the views for operators',
    sqlite: [...SQLITE_TABLES, ...recordViews('sqlite')],
    postgres: [...POSTGRES_TABLES, ...recordViews('postgres')],
    mariadb: [...MARIADB_TABLES, ...recordViews('mariadb')],
  },
  {
    version: 2,
    title: 'a view of the keys of the node',
    sqlite: [nodeKeysView('sqlite')],
    postgres: [nodeKeysView('postgres')],
    mariadb: [nodeKeysView('mariadb')],
  },
  {
    version: 3,
    title: 'views that older programs with SQLite can read',
    sqlite: plainSqliteViews(),
    postgres: [],
    mariadb: [],
  },
  {
    version: 4,
    title: 'reasons of revocations that were raised later',
    sqlite: raisedReasonView('sqlite'),
    postgres: raisedReasonView('postgres'),
    mariadb: raisedReasonView('mariadb'),
  },
  {
    version: 5,
    title: 'what operators find certificates, accounts and failures by',
    sqlite: searchTerms('sqlite'),
    postgres: searchTerms('postgres'),
    mariadb: searchTerms('mariadb'),
  },
  {
    version: 6,
    title: 'the profile of certificates and orders in their views',
    sqlite: profileViews('sqlite'),
    postgres: profileViews('postgres'),
    mariadb: profileViews('mariadb'),
  },
];

/** Every relation that Akamu creates. Another program's tables with these names are rejected. */
export const RELATION_NAMES: readonly string[] = [
  'migrations',
  'records',
  'meta',
  'search_terms',
  ...VIEW_NAMES,
];

/** Marks table `migrations` as ours, to distinguish it from another program's. */
export const SCHEMA_MARK = 'schema of akamu';
