// The compiler accepts any value in a template literal, so an explanation that is used where a
// string once was would be printed as "[object Object]".

import { isTemplateSpan } from 'typescript/ast';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findInSyntax } from './testing/syntax.ts';

const EXPLANATION = /\b(?:Advice|Explained|Explanation|problem:|fix:)/;

test('no explanation is interpolated into a string', () => {
  const found = findInSyntax((node, { path, project: { checker }, textOf }) => {
    if (!isTemplateSpan(node)) return;
    const type = checker.typeToString(checker.getTypeAtLocation(node.expression)!);
    return EXPLANATION.test(type) ? `${path}: ${textOf(node.expression)}` : undefined;
  });
  assert.equal(found, []);
});

test.run();
