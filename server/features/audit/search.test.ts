// What an operator types finds the same entries on the page, in the API and with the command.

import { domainToASCII } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { auditLine } from '../../../core/features/audit/trail.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { UI } from '../../console/paths.ts';
import { Member } from '../../testing/member.ts';

const ISSUED = 'ca: certificate issued manually';
/** One for each day of January 2020, from the first on. */
const ENTRIES = [
  [ISSUED, { serial: '0a1b2c3d4e5f6071', names: 'a.test', by: 'eve' }],
  [ISSUED, { serial: '9f8e7d6c5b4a3921', names: domainToASCII('drucker-büro.test'), by: 'jane' }],
  [ISSUED, { serial: '1000', names: 'zoë@bücher.test', by: 'oidc:bob@example.com' }],
  ['acme: external account key created', { kid: 'lab', by: 'Zoë', from: '::1' }],
] as const;

const directory = tempDir();
let node: Member;
let token = '';

test.before(async () => {
  node = await Member.start({ directory, name: 'node' });
  const lines = ENTRIES.map(([name, fields], index) =>
    auditLine(Date.UTC(2020, 0, index + 1), { name, fields }),
  );
  const view = node.engine.operator();
  assert.ok(view !== 'stopped' && (await view.command({ kind: 'audit', chain: 'clients', lines })));
  const created = await node.admin('/admin/operators', { name: 'reader', role: 'auditor' });
  ({ token } = (await created.json()) as { token: string });
});
test.after(() => node.close());

/** The days of the entries that the API, the page and the command find. */
async function daysFound(filters: Record<string, string>): Promise<number[][]> {
  const get = async (path: string) => {
    const headers = { Authorization: `Bearer ${token}` };
    return (await fetch(`${node.url}${path}?${new URLSearchParams(filters)}`, { headers })).text();
  };
  const options = Object.entries(filters).flatMap(([name, value]) => [`--${name}`, value]);
  const env = { AKAMU_SERVER: node.url, AKAMU_TOKEN: token };
  const { out } = await runCommand(['audit', 'list', ...options], { env });
  return [await get('/admin/audit'), await get(`${UI}/audit`), out].map((text) =>
    [...text.matchAll(/2020-01-(\d\d)T00:00:00/g)].map(([, day]) => Number(day)),
  );
}

for (const [filters, days] of [
  [{ text: 'eve' }, [1]],
  [{ text: 'names' }, []],
  [{ text: '"kid":"lab"' }, [4]],
  [{ text: '0A:1B:2C:3D:4E:5F:60:71' }, [1]],
  [{ text: '00:9F:8E:7D:6C:5B:4A:39:21' }, [2]],
  [{ text: 'serial=9F8E7D6C5B4A3921' }, [2]],
  [{ text: 'issued 9f:8e:7d' }, [2]],
  [{ text: '10:00' }, [3]],
  [{ text: '::1' }, [4]],
  [{ text: 'Drucker-BÜRO.test' }, [2]],
  [{ text: 'bu\u0308ro' }, [2]],
  [{ text: 'xn--drucker' }, [2]],
  [{ text: domainToASCII('bücher.test') }, [3]],
  [{ actor: 'Bob@example.com' }, [3]],
  [{ actor: 'oidc:bob@example.com' }, [3]],
  [{ actor: 'bob' }, []],
  [{ actor: 'zoe\u0308' }, [4]],
  [{ type: 'certificate', until: '2020-01-03' }, [2, 1]],
  [{ type: 'certificate', since: '2020-01-02', until: '2020-01-03T00:01Z' }, [3, 2]],
  [{ type: 'certificate', until: '2020-01-01' }, []],
] as const) {
  test(`${JSON.stringify(filters)} finds the entries of the days [${days}]`, async () => {
    assert.equal(await daysFound(filters), [days, days, days]);
  });
}

test('an invalid end date is refused', async () => {
  const response = await node.admin('/admin/audit?until=2020-02-30');
  assert.is(response.status, 400);
  assert.match(await response.text(), 'not a valid date');
});

test.run();
