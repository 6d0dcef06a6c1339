// Finds the sites of a source file at which a mutant can be planted, and puts a switch on each.

import { parse } from '@babel/parser';
import { type BinaryExpression, type Node, traverse } from '@babel/types';
import MagicString from 'magic-string';

export interface Site {
  readonly file: string;
  readonly line: number;
  readonly mutation: 'negate' | 'drop' | 'shift';
  /** The condition, statement or comparison, on one line. */
  readonly code: string;
}

/** The name under which instrumented code must import its switches. */
export const SWITCHES = '$switches';

const COMPARISONS: ReadonlySet<string> = new Set(['<', '<=', '>', '>=']);
const JUMPS: ReadonlySet<Node['type']> = new Set([
  'BreakStatement',
  'ContinueStatement',
  'ReturnStatement',
  'ThrowStatement',
]);

/** Returns the source with its switches, and adds their sites to `sites`. An index names a site. */
export function instrument(file: string, source: string, sites: Site[]): string {
  const output = new MagicString(source);
  const addSite = (mutation: Site['mutation'], { start, end, loc }: Node): number => {
    const code = source.slice(start!, end!).replace(/\s+/g, ' ');
    return sites.push({ file, line: loc!.start.line, mutation, code }) - 1;
  };
  const wrap = (before: string, { start, end }: Node, after: string): void => {
    output.appendRight(start!, before).prependLeft(end!, after);
  };
  traverse(parseFile(file, source), (node, ancestors) => {
    const parent = ancestors.at(-1);
    if (parent === undefined) return;
    if (isAssertion(node) || ancestors.some((ancestor) => isAssertion(ancestor.node))) return;
    if (parent.key === 'test' && parent.node.type !== 'SwitchCase')
      wrap(`${SWITCHES}.isOn(${addSite('negate', node)}) !== !!(`, node, ')');
    if (isDroppable(node, parent.node))
      wrap(`{ if (!${SWITCHES}.isOn(${addSite('drop', node)})) `, node, ' }');
    if (isComparison(node)) {
      const { left, operator, right } = node;
      const compare = operator.startsWith('<') ? 'isBelow' : 'isAbove';
      output.update(left.end!, right.start!, ', ');
      const end = `, ${operator.endsWith('=')}, ${addSite('shift', node)})`;
      wrap(`${SWITCHES}.${compare}(`, node, end);
    }
  });
  return output.toString();
}

function parseFile(file: string, source: string): Node {
  try {
    return parse(source, {
      sourceType: 'module',
      plugins: ['typescript'],
      createParenthesizedExpressions: true,
    });
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`);
  }
}

/** Assertions belong to the oracle. Their mutants would say nothing about the code that they guard. */
function isAssertion(node: Node): boolean {
  const call = node.type === 'ExpressionStatement' ? node.expression : node;
  if (call.type !== 'CallExpression' || call.callee.type !== 'Identifier') return false;
  return call.callee.name === 'assert' || call.callee.name === 'unreachable';
}

/** A call, an assignment, or the jump of a guard such as `if (isDone) return`. */
function isDroppable(node: Node, parent: Node): boolean {
  if (node.type !== 'ExpressionStatement')
    return JUMPS.has(node.type) && parent.type === 'IfStatement';
  const { expression } = node;
  return expression.type !== 'CallExpression' || expression.callee.type !== 'Super';
}

function isComparison(node: Node): node is BinaryExpression {
  return node.type === 'BinaryExpression' && COMPARISONS.has(node.operator);
}
