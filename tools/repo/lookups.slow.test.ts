// A plain object also has "constructor", "toString" and "__proto__", so `TABLE[text]` finds members
// that it only inherits. Use a Map, or `ownValue` of core/lib/json.ts.

import {
  isBinaryExpression,
  isElementAccessExpression,
  isObjectLiteralExpression,
  type Node,
  SyntaxKind,
} from 'typescript/ast';
import { TypeFlags } from 'typescript/sync';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findInSyntax } from './testing/syntax.ts';

const CONSTANT = /^[A-Z][A-Z0-9_]+$/;

/** The operands of `table[key]` or `key in table`. */
function lookupOf(node: Node): readonly [table: Node, key: Node] | undefined {
  if (isElementAccessExpression(node)) return [node.expression, node.argumentExpression];
  const isIn = isBinaryExpression(node) && node.operatorToken.kind === SyntaxKind.InKeyword;
  return isIn ? [node.right, node.left] : undefined;
}

test('no constant table is indexed with an arbitrary string', () => {
  const unguarded = findInSyntax((node, { path, text, project, textOf }) => {
    const [table, key] = lookupOf(node) ?? [];
    if (table === undefined || key === undefined) return;
    if (!CONSTANT.test(textOf(table)) && !isObjectLiteralExpression(table)) return;
    if ((project.checker.getTypeAtLocation(key)!.flags & TypeFlags.String) === 0) return;
    if (text.includes(`Object.hasOwn(${textOf(table)}, ${textOf(key)})`)) return;
    return `${path}: ${textOf(node)}`;
  });
  assert.equal(unguarded, []);
});

test.run();
