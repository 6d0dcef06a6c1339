import { mkdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Log, LogFields } from '../../../io/log.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { until } from '../../../tools/rig/until.ts';
import type { Config } from '../../config/config.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { configOf } from '../../testing/installation.ts';
import { Member } from '../../testing/member.ts';
import { buildPolicy } from '../acme/policy.ts';
import { answerTo, LOG_PATH } from './endpoints.ts';
import { logReader } from './log-signer.ts';
import { LogUpkeep } from './upkeep.ts';

interface Context {
  folder: string;
  config: Config;
  lines: string[];
  log: Log;
}

const test = suite<Context>('upkeep of the log');
const OFTEN_MS = 50;

test.before.each((context) => {
  const folder = tempDir();
  const mtc = '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\ncheckpoint_interval_secs = 1\n';
  const lines: string[] = [];
  const note = (_: string, message: string, fields: LogFields = {}): void => {
    lines.push(`${message} ${JSON.stringify(fields)}`);
  };
  const log = { info: note, warn: note, error: note } as unknown as Log;
  Object.assign(context, { folder, config: configOf(folder, mtc), lines, log });
});

/** Runs a node with its log and the log's maintenance. */
async function withNode(
  { folder, config, log }: Context,
  run: (member: Member, upkeep: LogUpkeep) => Promise<void>,
): Promise<void> {
  const member = await Member.start({ directory: folder, name: 'a', gossip: { peers: [] } });
  const { engine, authorities } = member;
  const reader = (id: string) => logReader(engine.operator(), id);
  const upkeep = new LogUpkeep({ config, authorities, reader, log });
  try {
    const changed = (): void => {
      engine.configure(buildPolicy(config, authorities, Date.now(), upkeep.policy));
    };
    let isOpen = true;
    const meta = async (): Promise<Map<string, string>> => {
      if (!isOpen) throw new Error('the database is closed');
      return new Map([['node', member.node]]);
    };
    await upkeep.begin(engine.logSigner, { meta }, changed, OFTEN_MS);
    // After a failure the node has opened another one.
    isOpen = false;
    await run(member, upkeep);
  } finally {
    upkeep.close();
    await member.close();
  }
}

async function grows(member: Member, upkeep: LogUpkeep, beyond: number): Promise<number> {
  const sizeOf = async (): Promise<number> => {
    return (await upkeep.opened?.view().reader?.checkpoint())?.size ?? 0;
  };
  await until(
    async () => (await sizeOf()) > beyond,
    () => `the log stays at ${beyond}:\n${member.lines.join('\n')}`,
  );
  return sizeOf();
}

test('if votes cannot be written, only the log pauses, and it resumes by itself', async (context) => {
  const { folder, lines } = context;
  await withNode(context, async (member, upkeep) => {
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], 'a.example.com');
    const size = await grows(member, upkeep, 1);
    // Simulates missing permissions, which would not stop root from running this test.
    const obstacle = join(folder, 'ca', 'log-votes.new');
    mkdirSync(obstacle);
    await client.certificate([member], 'b.example.com');
    await until(
      () => member.engine.logSigner.error !== undefined,
      () => member.lines.join('\n'),
    );
    await client.certificate([member], 'c.example.com');
    assert.is(member.engine.unreadyReason, undefined);
    const { status } = await answerTo(upkeep.opened!.view(), `${LOG_PATH}/1/checkpoint`);
    assert.is(status, 200, 'it must still be served');
    assert.not(member.lines.some((line) => line.includes('request processing failed')));
    const logged = lines.filter((line) => line.startsWith('issuance log paused'));
    assert.is(logged.length, 1, logged.join('\n'));
    for (const part of [join(folder, 'ca'), 'EISDIR', 'key_file'])
      assert.ok(logged[0]!.includes(part));
    rmdirSync(obstacle);
    await grows(member, upkeep, size + 1);
    assert.is(member.engine.logSigner.error, undefined);
  });
});

test('if votes become unreadable, only the log pauses, and restarts still succeed', async (context) => {
  const { config, folder } = context;
  await withNode(context, async (member, upkeep) => {
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], 'a.example.com');
    const size = await grows(member, upkeep, 1);
    const votes = join(folder, 'ca', 'log-votes');
    renameSync(votes, `${votes}.away`);
    mkdirSync(votes);
    // As on a reload, or any other policy change.
    const { engine, authorities } = member;
    engine.configure(buildPolicy(config, authorities, Date.now(), upkeep.policy));
    await until(
      () => engine.logSigner.error?.includes('EISDIR') === true,
      () => member.lines.join('\n'),
    );
    await client.certificate([member], 'b.example.com');
    rmdirSync(votes);
    renameSync(`${votes}.away`, votes);
    await grows(member, upkeep, size);
  });
});

test('a node with an inaccessible directory starts, and creates the log once that is fixed', async (context) => {
  const { folder, lines } = context;
  const obstacle = join(folder, 'ca', 'log-votes.new');
  mkdirSync(join(obstacle, 'something'), { recursive: true });
  await withNode(context, async (member, upkeep) => {
    assert.is(upkeep.policy, undefined);
    assert.ok(lines.some((line) => line.startsWith('issuance log paused')));
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], 'a.example.com');
    rmSync(obstacle, { recursive: true });
    await grows(member, upkeep, 1);
  });
});

test.run();
