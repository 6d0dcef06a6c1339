import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { settingNames } from '../config/schema.ts';
import { fieldName } from '../config/setting/setting.ts';
import { configWith } from '../config/testing/settings.ts';
import { SCHEMA } from './config.ts';
import { configOf } from './installation.ts';

/** Why a setting keeps its default value. */
const DEFAULTS: Record<string, RegExp> = {
  'one CA must be the default': /is_default/,
  'member.ts sets it for each node':
    /^(listen_addr|admin\.listen_addr|database\.|log\.|tls\.enabled|mtc\.)/,
  'it would refuse the clients of most tests':
    /name_constraints|caa_identities|allowed_names|external_account|proxy_protocol|protocols|listen_only/,
  'it would turn off what other tests observe':
    /record_clients|forbid_key|require_encrypted|private_ips|^debug/,
  'it needs files or servers of the test':
    /next_key_files|eab_keys|_bypass|^(attestation|email_challenge|notices|outbound)\./,
};

function valuesOf(config: unknown, name: string): unknown[] {
  const step = (values: unknown[], key: string) =>
    values.flatMap((value) => (key === '*' ? value : [Object(value)[fieldName(key)]]));
  return name.split('.').reduce(step, [config]);
}

test('the shared installation has no default value without a reason', () => {
  const [shared, plain] = [configOf('/srv/ca'), configWith()];
  const unchanged = settingNames(SCHEMA.keys).filter((name) => {
    const [usual] = valuesOf(plain, name);
    const isUsual = (value: unknown) => JSON.stringify(value) === JSON.stringify(usual);
    return usual !== undefined && valuesOf(shared, name).some(isUsual);
  });
  const reasons = Object.values(DEFAULTS);
  assert.equal(
    unchanged.filter((name) => !reasons.some((each) => each.test(name))),
    [],
  );
});

test.run();
