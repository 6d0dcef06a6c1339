// Lets a test meet file permissions, which do not apply to root.

const NOBODY = 65_534;

/** If this process is root, all of it acts as another user until `run` has settled. */
export async function unprivileged<T>(run: () => T | Promise<T>): Promise<T> {
  const uid = process.geteuid!();
  process.seteuid!(uid === 0 ? NOBODY : uid);
  try {
    return await run();
  } finally {
    process.seteuid!(uid);
  }
}
