// The strings in the product's source, with the texts that each can produce.
// Conditions, concatenations and constants in the same file are followed. Anything else is a hole.

import { parse } from '@babel/parser';
import { isNode, type Node, VISITOR_KEYS } from '@babel/types';
import { SHIPPED } from './sources.ts';

export interface Message {
  readonly where: string;
  /** The property or constant that holds it, or the function that it is passed to. */
  readonly role: string;
  /** Holes are written as «source code». */
  readonly texts: readonly string[];
}

export const HOLE = /«([^»]*)»/g;
const MAX_TEXTS = 32;

/** The messages in the files that match `pattern`. */
export function findMessages(pattern: RegExp): readonly Message[] {
  return SHIPPED.filter(
    ({ path, text }) => /^(?:core|io|server)\//.test(path) && pattern.test(text),
  ).flatMap(({ path, text }) => messagesIn(path, text));
}

export function messagesIn(path: string, source: string): readonly Message[] {
  const messages: Message[] = [];
  const visit = (node: Node, ancestors: readonly Node[]): void => {
    if (isString(node)) {
      const where = `${path}:${node.loc!.start.line}`;
      messages.push({ where, role: roleOf(ancestors), texts: textsOf(node, ancestors, source) });
      if (node.type === 'BinaryExpression') return;
    }
    const inner = [node, ...ancestors];
    for (const key of VISITOR_KEYS[node.type]!) {
      for (const child of [Reflect.get(node, key)].flat()) if (isNode(child)) visit(child, inner);
    }
  };
  visit(parse(source, { sourceType: 'module', plugins: ['typescript'], attachComment: false }), []);
  return messages;
}

function isString(node: Node): boolean {
  if (node.type === 'StringLiteral' || node.type === 'TemplateLiteral') return true;
  return (
    node.type === 'BinaryExpression' &&
    node.operator === '+' &&
    [node.left, node.right].some(isString)
  );
}

function roleOf(ancestors: readonly Node[]): string {
  const owner = ancestors.find(({ type }) => !/^(?:Conditional|Logical)Expression$/.test(type))!;
  const name =
    'callee' in owner ? owner.callee : 'key' in owner ? owner.key : 'id' in owner && owner.id;
  return name && name.type === 'Identifier' ? name.name : '';
}

function textsOf(node: Node, ancestors: readonly Node[], source: string): readonly string[] {
  const expand = (part: Node) => textsOf(part, ancestors, source);
  if (node.type === 'StringLiteral') return [node.value];
  if (node.type === 'ConditionalExpression')
    return [node.consequent, node.alternate].flatMap(expand);
  if (node.type === 'BinaryExpression' && isString(node))
    return concatenate(expand(node.left), expand(node.right));
  if (node.type === 'TemplateLiteral') {
    const holes = node.expressions.map(expand);
    return node.quasis
      .flatMap(({ value }, at) => [[value.cooked!], holes[at] ?? ['']])
      .reduce(concatenate);
  }
  const constant = node.type === 'Identifier' && findConstant(node.name, ancestors);
  return constant
    ? expand(constant)
    : [`«${source.slice(node.start!, node.end!).replace(/\s+/g, '')}»`];
}

function concatenate(starts: readonly string[], ends: readonly string[]): readonly string[] {
  return starts.flatMap((start) => ends.map((end) => start + end)).slice(0, MAX_TEXTS);
}

function findConstant(name: string, ancestors: readonly Node[]): Node | null | undefined {
  return ancestors
    .flatMap((node) => (node.type === 'BlockStatement' || node.type === 'Program' ? node.body : []))
    .flatMap((node) =>
      node.type === 'VariableDeclaration' && node.kind === 'const' ? node.declarations : [],
    )
    .find(({ id }) => id.type === 'Identifier' && id.name === name)?.init;
}
