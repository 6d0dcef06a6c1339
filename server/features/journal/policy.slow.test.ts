// A spare host rehearses with a copy of the database, and then joins the cluster with an empty one. It
// refuses what the rehearsal withdrew, while its peer does not.

import { randomBytes, X509Certificate } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Callback, test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import { copySqlite } from '../../../io/store/sql/sqlite-backup.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { rootListFile } from '../../ca/testing/ceremony.ts';
import { runCommand } from '../../cli/testing/command.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { BASE_URL, configOf, configText } from '../../testing/installation.ts';
import type { Member } from '../../testing/member.ts';
import { type Start, withMembers } from '../../testing/members.ts';
import { plainConfig } from '../ca/plain-config.ts';
import { hadOperator } from './testing/host.ts';

allowWarnings(
  'root-crl-incomplete',
  'ca-revoked',
  DATA_LOST,
  'held withdrawals discarded',
  'journal-held',
  'journal-replaced',
);

const HELD = /this node holds a withdrawal of .*akamu journal held/;

class Site {
  readonly live: Member;
  readonly directory: string;
  readonly #start: Start;

  constructor(live: Member, start: Start, directory: string) {
    this.live = live;
    this.#start = start;
    this.directory = directory;
  }

  /** Returns the spare host's node once it has joined. */
  async rehearse(withdraw: (copy: Member) => Promise<unknown>): Promise<Member> {
    const database = join(this.directory, 'spare.db');
    await copySqlite(join(this.directory, 'live.db'), database);
    const copy = await this.#start('spare');
    await withdraw(copy);
    await copy.close();
    rmSync(database);
    return this.join(copy.port);
  }

  join(port: number): Promise<Member> {
    return this.#start('spare', { port, gossip: { peers: [this.live.url] } });
  }

  /** Runs a command on a node's host, and returns its output on one line. */
  async run(node: Member, line: string, expected = 0): Promise<string> {
    const file = join(this.directory, 'akamu.toml');
    const secret = join(
      this.directory,
      node === this.live ? 'live' : 'spare',
      'cluster-secret.pem',
    );
    const settings = `[server]\ncluster_secret_file = "${secret}"\n[admin]\nlisten_addr = "127.0.0.1:${node.port}"`;
    writeFileSync(file, configText(this.directory, settings));
    const { code, out, err } = await runCommand([...line.split(' '), '--config', file]);
    assert.is(code, expected, err);
    return (code === 0 ? out : err).replace(/\s+/g, ' ');
  }

  /** Who the admin listener says the caller is, over verified TLS. */
  identify(node: Member, credentials: object = {}): Promise<string> {
    const ca = readFileSync(join(this.directory, 'ca', 'root.pem'));
    const url = `${node.url.replace('http', 'https')}/admin/session`;
    return new Promise((resolve, reject) => {
      get(url, { ...credentials, ca, agent: false }, (reply) => resolve(text(reply))).on(
        'error',
        reject,
      );
    });
  }

  revokeIntermediate(): Promise<Member> {
    const config = configOf(this.directory);
    const nowMs = Date.now();
    const { serial } = this.live.authority.issuer.certificate;
    const file = rootListFile(
      plainConfig(config, config.ca.at(-1)!),
      { nowMs, random: randomBytes },
      [{ serial, atMs: nowMs, reason: 2 }],
    );
    return this.rehearse(async ({ engine, caWatch }) => {
      await (engine.operator() as OperatorSide).command({
        kind: 'add-ca-file',
        ca: 'main',
        ...file,
      });
      await caWatch.refresh();
    });
  }
}

function onSite(run: (site: Site, client: AcmeClient) => Promise<void>): Callback {
  return () =>
    withMembers(async (start, _, directory) => {
      const live = await start('live', { gossip: {} });
      const client = new AcmeClient();
      await client.register(live);
      await run(new Site(live, start, directory), client);
    });
}

/** The status and body of the response to a new order. */
async function order(client: AcmeClient, node: Member): Promise<string> {
  client.nonceFrom = () => node;
  const identifiers = [{ type: 'dns', value: 'a.test' }];
  const { status, body } = await client.post(node, `${BASE_URL}/acme/new-order`, { identifiers });
  return `${status} ${JSON.stringify(body)}`;
}

test(
  'a held operator and account are refused here, also after a restart, until they are discarded',
  onSite(async (site, client) => {
    const { live, directory } = site;
    const { pem: cert, key } = await client.certificate([live], 'jane.test');
    const file = join(directory, 'jane.pem');
    writeFileSync(file, cert);
    const { token } = JSON.parse(
      await site.run(live, `operator create jane --role auditor --certificate ${file} --json`),
    );
    const credentials = [{ headers: { Authorization: `Bearer ${token}` } }, { cert, key }];
    const assertServes = async (node: Member): Promise<void> => {
      for (const each of credentials)
        assert.match(await site.identify(node, each), '"name":"jane"');
      assert.match(await order(client, node), /^201/);
    };
    const assertRefuses = async (node: Member): Promise<void> => {
      for (const each of credentials) assert.match(await site.identify(node, each), HELD);
      assert.match(await order(client, node), /^503 .*serverInternal.*holds a withdrawal/);
    };
    const first = await site.rehearse(async (copy) => {
      await site.run(copy, 'operator disable jane');
      assert.is((await client.post(copy, client.kid, { status: 'deactivated' })).status, 200);
    });
    await assertRefuses(first);
    await first.close();
    const spare = await site.join(first.port);
    assert.match(await site.run(spare, 'journal held'), 'disabled operator: jane');
    spare.reload({});
    await assertRefuses(spare);
    await assertServes(live);
    await site.run(spare, 'journal held --discard --yes');
    await assertServes(spare);
  }),
);

test(
  'a held operator rules out a first administrator, until it is discarded',
  onSite(async (site) => {
    const spare = await site.rehearse(async (copy) => {
      await site.run(copy, 'operator create jane --role administrator');
    });
    await spare.health.refresh();
    assert.equal([await hadOperator(spare), await hadOperator(site.live)], [true, false]);
    await site.run(spare, 'journal held --discard --yes');
    assert.is(await hadOperator(spare), false);
  }),
);

test(
  'a held revocation of the CA key stops issuance here, but not CRLs or the admin listener',
  onSite(async (site, client) => {
    const { serialNumber } = new X509Certificate(
      (await client.certificate([site.live], 'a.test')).pem,
    );
    const spare = await site.revokeIntermediate();
    const create = `cert create b.test --key-type ec:P-256 --out ${join(site.directory, 'b.p12')}`;
    await spare.caWatch.refresh();
    assert.match(await order(client, spare), /^503 .*holds a withdrawal of the key of CA/);
    assert.match(await site.run(spare, create, 1), HELD);
    const headers = spare.asHost('GET', '/admin/session');
    assert.match(await site.identify(spare, { headers }), 'local operator');
    assert.is(spare.engine.unreadyReason, undefined);
    await site.run(spare, `cert revoke ${serialNumber} --yes`);
    const crl = await (await fetch(`${spare.acmeUrl}/ca/crl`)).arrayBuffer();
    assert.equal(
      parseCrl(new Uint8Array(crl)).revoked.map(({ serial }) => serial),
      [serialNumber.toLowerCase()],
    );
    await site.live.caWatch.refresh();
    assert.match(await order(client, site.live), /^201/);
    await site.run(spare, 'journal held --discard --yes');
    assert.match(await order(client, spare), /^201/);
    await site.run(spare, create);
  }),
);

test(
  'applying that revocation leaves no moment in which the key issues',
  onSite(async (site, client) => {
    const spare = await site.revokeIntermediate();
    await site.run(spare, 'journal held --apply --yes');
    assert.match(await order(client, spare), /^503/);
    await spare.caWatch.refresh();
    assert.match(await order(client, spare), /^503 .*was revoked/);
  }),
);

test.run();
