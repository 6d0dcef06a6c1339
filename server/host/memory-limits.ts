// Keeps a busy server small. V8 and glibc read these limits only when a process starts, so the server
// executes itself again with them, under the same process ID. An operator's own limit wins.

/** Call it before anything with an effect. It returns only if the process stays as it is. */
export function restartWithMemoryLimits(): void {
  const { argv, env, execArgv, execPath } = process;
  // Options may precede the command. Another command with this argument only starts a little later.
  if (!argv.includes('serve')) return;
  if (/--max.semi.space.size/.test(`${execArgv} ${env['NODE_OPTIONS']}`)) return;
  // Inherited descriptors would be closed: a parent's IPC channel, or `--config <(envsubst < file)`.
  if (process.connected || argv.some((word) => word.includes('/fd/'))) return;
  const args = [execPath, '--max-semi-space-size=4', ...execArgv, ...argv.slice(1)];
  try {
    // By default, glibc keeps a pool of free memory for each thread.
    process.execve?.(execPath, args, { MALLOC_ARENA_MAX: '1', ...env });
  } catch {
    // The platform or a sandbox forbids it. The server only needs more memory.
  }
}
