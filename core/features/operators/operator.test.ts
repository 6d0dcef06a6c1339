import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { operatorName, shownOperator } from './operator.ts';

test('an operator with nothing but a status is shown by id, without a role', () => {
  const operator = { kind: 'operator', id: 'a', fields: { status: 'disabled' } };
  assert.is(operatorName(operator), 'a');
  const { name, role, cas, createdMs, createdBy } = shownOperator(operator);
  assert.equal([name, role, cas, createdMs, createdBy], ['a', 'unknown', null, null, null]);
});

test.run();
