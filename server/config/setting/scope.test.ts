import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allSettings, PER_NODE_SETTINGS, SHARED_SETTINGS } from './scope.ts';

test('every setting is classified as shared or per-node, exactly once', () => {
  const classified = [...SHARED_SETTINGS, ...PER_NODE_SETTINGS];
  const missing = allSettings().filter((name) => !classified.includes(name));
  assert.equal(missing, [], `classify in server/config/setting/scope.ts: ${missing.join(', ')}`);
  assert.equal(classified.sort(), [...allSettings()].sort());
});

test.run();
