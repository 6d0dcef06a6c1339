// Visits every state of a world, breadth first, so the first counterexample is a shortest one.
// Invariant: equal states are visited once; the result is a function of the rules.

export interface Explored {
  /** Distinct states visited. */
  readonly states: number;
  /** Steps taken, also those that led to a state already visited. */
  readonly steps: number;
  /** The longest of the shortest ways to a state. */
  readonly depth: number;
  /** False when the bound on states ended it. */
  readonly isWhole: boolean;
  readonly broken?: { readonly promise: string; readonly story: readonly string[] };
}

export interface Step<World> {
  readonly name: string;
  readonly to: World;
}

export interface Rules<World, S extends Step<World>> {
  /** Everything that can happen next. */
  readonly stepsOf: (world: World) => readonly S[];
  /** Equal texts, equal worlds. */
  readonly textOf: (world: World) => string;
  /** The promise that a step breaks. */
  readonly judge: (step: S) => string | undefined;
}

/** `parent` and `name` tell how a state was come to. */
interface Visit {
  readonly parent: Visit | undefined;
  readonly name: string;
}

export function visit<World, S extends Step<World>>(
  first: World,
  { stepsOf, textOf, judge }: Rules<World, S>,
  maxStates: number,
): Explored {
  const visited = new Set([textOf(first)]);
  let level: { readonly world: World; readonly visit: Visit }[] = [
    { world: first, visit: { parent: undefined, name: 'the beginning' } },
  ];
  let steps = 0;
  let depth = 0;
  for (; level.length > 0; depth++) {
    const next: typeof level = [];
    for (const { world, visit } of level) {
      for (const step of stepsOf(world)) {
        steps++;
        const reached = { parent: visit, name: step.name };
        const promise = judge(step);
        if (promise !== undefined) {
          const broken = { promise, story: storyOf(reached) };
          return { states: visited.size, steps, depth: depth + 1, isWhole: false, broken };
        }
        const key = textOf(step.to);
        if (visited.has(key)) continue;
        visited.add(key);
        next.push({ world: step.to, visit: reached });
      }
      if (visited.size >= maxStates) {
        return { states: visited.size, steps, depth: depth + 1, isWhole: false };
      }
    }
    level = next;
  }
  return { states: visited.size, steps, depth: depth - 1, isWhole: true };
}

function storyOf(visit: Visit): readonly string[] {
  const story: string[] = [];
  for (let at: Visit | undefined = visit; at?.parent !== undefined; at = at.parent) {
    story.unshift(at.name);
  }
  return story;
}
