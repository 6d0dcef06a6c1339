// The command line of `npm run release`.

import { existsSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { DATABASE_KINDS, missingFor } from '../rig/databases.ts';
import { PREVIOUS_RELEASE, RELEASES, releaseNamed } from '../rig/releases.ts';
import { Fixture } from './fixture.ts';

export const USAGE: string = `Usage: npm run release -- open [RELEASE... | --all | --fixture DIR]
       npm run release -- interface [--fixture DIR]
       npm run release -- upgrade
       npm run release -- record DIR

Checks this build against the previous release, ${PREVIOUS_RELEASE.version}, or records its own
fixture in a new directory. It publishes nothing.

Checks:
  open           start on the release's stored data, and find all of it
  interface      find its commands, flags, routes and metrics
  upgrade        build it from its commit, and upgrade a cluster under load

  RELEASE        ${RELEASES.map(({ version }) => version).join(', ')}, or the commit of one
  --all          open the data of every release
  --fixture DIR  check this fixture instead

Everything but interface needs AKAMU_TEST_POSTGRES_URL and AKAMU_TEST_MARIADB_URL.`;

export type Options =
  | { readonly action: 'open' | 'interface'; readonly fixtures: readonly Fixture[] }
  | { readonly action: 'upgrade' }
  | { readonly action: 'record'; readonly fixture: Fixture };

const FLAGS = { all: { type: 'boolean' }, fixture: { type: 'string' } } as const;

/** Also throws if the action needs a database server that the environment does not name. */
export function readOptions(args: readonly string[]): Options {
  const options = parseOptions(args);
  const missing = DATABASE_KINDS.flatMap((kind) => missingFor(kind) ?? []);
  if (options.action === 'interface' || missing.length === 0) return options;
  throw new Error(`${options.action} needs database servers; set ${missing.join(' and ')}`);
}

function parseOptions(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    options: FLAGS,
    allowPositionals: true,
  });
  const [action, ...names] = positionals;
  const { all, fixture } = values;
  if ([names[0], all, fixture].filter((each) => each !== undefined).length > 1) {
    throw new Error('--all and --fixture cannot be combined with other arguments');
  }
  const hasReleases = all || names.length > 0;
  switch (action) {
    case 'open': {
      const releases = all ? RELEASES : names.map(releaseNamed);
      return { action, fixtures: hasReleases ? releases.map(Fixture.of) : [fixtureIn(fixture)] };
    }
    case 'interface':
      if (hasReleases) throw new Error('interface checks only the previous release or --fixture');
      return { action, fixtures: [fixtureIn(fixture)] };
    case 'upgrade':
      if (args.length > 1) throw new Error('upgrade takes no arguments');
      return { action };
    case 'record':
      if (!names[0] || names.length > 1) throw new Error('record takes one directory');
      if (existsSync(names[0])) throw new Error(`"${names[0]}" exists; name a new directory`);
      return { action, fixture: new Fixture(names[0]) };
    default:
      throw new Error('begin with open, interface, upgrade or record');
  }
}

/** Default: the fixture of the previous release. */
function fixtureIn(directory: string | undefined): Fixture {
  if (directory === undefined) return Fixture.of(PREVIOUS_RELEASE);
  if (!existsSync(directory)) throw new Error(`the directory "${directory}" does not exist`);
  return new Fixture(directory);
}
