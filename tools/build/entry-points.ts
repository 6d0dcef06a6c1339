// The modules that become a file of their own in dist/. Each contains everything that it imports,
// except, on Node.js, the other entry points and most packages.

export const SERVER: readonly string[] = [
  'server/main.ts',
  'server/program.ts',
  'io/files/volume-process.ts',
  'io/peer/channel/sealing-worker.ts',
  'io/pki/signer/token-process.ts',
  'io/store/sql/sqlite-copy-worker.ts',
  'io/store/sql/sqlite-reader-process.ts',
  'io/store/sql/sqlite-worker.ts',
];

export const SIMULATOR: readonly string[] = [
  'sim/cli/main.ts',
  'sim/cli/simulator.ts',
  'sim/cli/command/thread.ts',
  'sim/cli/hunt/thread.ts',
  'sim/cli/jobs/thread.ts',
];

export const BROWSER: readonly string[] = [
  'server/console/script/main.ts',
  'sim/play/browser/main.ts',
  'sim/viewer/main.ts',
];

/** `sim/cli/main.ts` becomes `dist/sim/cli-main.js`, so that every bundle is at the same depth. */
export function bundleOf(source: string): string {
  const [folder, ...rest] = source.replace(/\.ts$/, '.js').split('/');
  return `dist/${folder}/${rest.join('-')}`;
}
