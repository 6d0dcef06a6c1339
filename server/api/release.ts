// The query parameter with which a command says which release it is.
// Invariant: a node of another release refuses the request before it runs it, so a command can rely
// on every member of a response. Release 0.10 does so too, because it rejects unknown parameters.

export const RELEASE_PARAMETER = 'commandVersion';

/** Such as `0.11`. All builds and patch versions of a release work together. */
export function releaseOf(version: string): string {
  return version.split('.', 2).join('.');
}

export function explainOtherRelease(node: string, command: string) {
  return {
    problem: `the node runs akamu ${node}, but this command is akamu ${command}`,
    fix: "use the node's version of the command, or restart the node with this version",
  };
}
