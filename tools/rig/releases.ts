// The releases whose stored data this build must open, and the commits that recorded their fixtures.

export interface Release {
  /** Not a decimal number: 0.10 follows 0.9. For the order of releases, use their index in the list. */
  readonly version: string;
  /** In full, because an abbreviation can become ambiguous. */
  readonly commit: string;
}

/** Oldest first. */
export const RELEASES: readonly Release[] = [
  { version: '0.1', commit: 'fdf05c670b5f13a5490f3b04059223b5ec383c9c' },
  { version: '0.2', commit: '06a60a95ba5f4a499295b9613fcd28b5ebb5d493' },
  { version: '0.3', commit: 'aaf30c93df65a49b442d0b11b520b6607285e8ea' },
  { version: '0.4', commit: '84fd95afe731f102bd2b4abc061f629711962994' },
  { version: '0.5', commit: '2d32f56352715d2bbd651e097f39fba5ce5be40a' },
  { version: '0.6', commit: 'a4f75a7bff6521c6166a0b5e6fe2b10700c6ba83' },
  { version: '0.7', commit: '79d49ca66835a2fe218a37929317ab6b9d9b0e12' },
  { version: '0.8', commit: 'd074994125405a7b9b319eb564400c32224dd5dd' },
  { version: '0.9', commit: 'c869cc742d823fc09124e7d18cee9dc418df5110' },
  { version: '0.10', commit: '553cd1e89098dccc2cc4e55c32311671983b941f' },
];

/** The only release whose programs must work with this build. */
export const PREVIOUS_RELEASE: Release = RELEASES.at(-1)!;

const SHORT_COMMIT_LENGTH = 7;

/** Finds a release by its version or commit, or throws. */
export function releaseNamed(name: string): Release {
  const release = RELEASES.find(({ version, commit }) => {
    return name === version || (name.length >= SHORT_COMMIT_LENGTH && commit.startsWith(name));
  });
  if (release !== undefined) return release;
  const versions = RELEASES.map(({ version }) => version).join(', ');
  throw new Error(`there is no release "${name}"; use one of ${versions}`);
}
