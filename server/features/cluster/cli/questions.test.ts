import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { starterConfig } from '../../../config/starter.ts';
import { readConfig } from '../../../testing/config.ts';
import {
  constraintsQuestion,
  hostQuestion,
  nameQuestion,
  networksQuestion,
  organizationDomain,
  type Question,
} from './questions.ts';

const MACHINE = { addresses: [], isRoot: false, program: 'akamu' };

function accepted<T>({ proposal, read }: Question<T>): T {
  const result = read(proposal);
  assert.ok('value' in result, `${proposal}: ${JSON.stringify(result)}`);
  return result.value;
}

test('the suggested defaults are valid for any hostname', async () => {
  const label = fc.stringMatching(/^[a-z][a-z0-9]{0,39}$/);
  const name = fc.array(label, { minLength: 1, maxLength: 6 }).map((labels) => labels.join('.'));
  const networks = fc.subarray(['10.1.0.0/16', '192.168.7.0/24', 'fd00::/64']);
  await fc.assert(
    fc.property(fc.oneof(name, fc.ipV4()), networks, (machineName, privateNetworks) => {
      const host = accepted(hostQuestion(machineName));
      const answers = {
        host,
        caName: accepted(nameQuestion(host)),
        organization: organizationDomain(host),
        networks: accepted(networksQuestion(host, { ...MACHINE, privateNetworks })),
        everywhere: '0.0.0.0',
      };
      const read = readConfig(starterConfig({ ...answers, port: 443 }), 'test');
      assert.ok(read.ok, JSON.stringify(read));
    }),
  );
});

test('the suggested organization name comes from the domain', () => {
  assert.is(organizationDomain('acme.corp.example'), 'corp.example');
  assert.is(organizationDomain('ca.example'), 'ca.example');
  assert.is(organizationDomain('10.1.2.3'), 'Private');
});

test('the example of name constraints is a valid answer', () => {
  for (const host of ['localhost', 'ca', 'ca.example.com', '10.1.2.3', '::1']) {
    const question = constraintsQuestion(host);
    accepted({ ...question, proposal: question.text.split('For example: ')[1]! });
  }
});

test.run();
