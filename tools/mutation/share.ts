// Divides tasks among runners that work at the same time.

/** Gives each task, in order, to the next free runner. */
export async function share<Runner, Task>(
  runners: readonly Runner[],
  tasks: readonly Task[],
  perform: (runner: Runner, task: Task) => Promise<void>,
): Promise<void> {
  const waiting = tasks.values();
  const work = async (runner: Runner): Promise<void> => {
    for (const task of waiting) await perform(runner, task);
  };
  await Promise.all(runners.map(work));
}
