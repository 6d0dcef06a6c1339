// Walks the syntax trees of the shipped code in core/, io/ and server/.

import { join, relative } from 'node:path';
import type { Node } from 'typescript/ast';
import { API, type Project } from 'typescript/sync';
import * as assert from 'uvu/assert';
import { ROOT, SHIPPED } from './sources.ts';

export interface SourceFile {
  readonly path: string;
  readonly text: string;
  readonly project: Project;
  readonly textOf: (node: Node) => string;
}

/** Calls `find` for every node, and returns all that it found. */
export function findInSyntax<T>(find: (node: Node, file: SourceFile) => T | undefined): T[] {
  const api = new API({ cwd: ROOT });
  try {
    const openProjects = ['core', 'io', 'server'].map((top) => join(ROOT, top, 'tsconfig.json'));
    const shipped = new Set(SHIPPED.map(({ path }) => join(ROOT, path)));
    const projects = api.createSnapshot({ openProjects }).getProjects();
    const files = projects.flatMap((project) => {
      return project.parsedCommandLine.fileNames
        .filter((name) => shipped.has(name))
        .map((name) => ({ project, name }));
    });
    assert.ok(files.length > 100, 'the sources were found');
    const found: T[] = [];
    for (const { project, name } of files) {
      const source = project.program.getSourceFile(name)!;
      const { text } = source;
      const textOf = ({ pos, end }: Node): string => text.slice(pos, end).trim();
      const file = { path: relative(ROOT, name), text, project, textOf };
      const visit = (node: Node): void => {
        node.forEachChild(visit);
        const result = find(node, file);
        if (result !== undefined) found.push(result);
      };
      visit(source);
    }
    return found;
  } finally {
    api.close();
  }
}
