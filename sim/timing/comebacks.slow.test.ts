import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AKAMU } from '../features.ts';
import { planOf } from '../options/resolve.ts';
import { quiet } from '../options/table.ts';
import { run } from '../run.ts';
import { planComebacks } from './comebacks.ts';

const CASES = {
  'a duplicate node resumed': { clonesPerHour: 1, crashesPerHour: 1 },
  'a replaced node came back': { rebuilds: 1, emptiesPerHour: 1, restoresPerHour: 1 },
};

for (const [mark, needs] of Object.entries(CASES)) {
  test(`a planned comeback reaches the probe "${mark}"`, () => {
    const options = quiet({ comebacks: 1, safetySecs: 45, ...needs });
    const { verdict, marks } = run(planOf(1, options, [planComebacks]), AKAMU);
    assert.is(verdict, 'pass');
    assert.ok(marks[mark]);
  });
}

test.run();
