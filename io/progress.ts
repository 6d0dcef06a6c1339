// How a long operation reports its progress, in any unit. server/cli/progress.ts shows it.

export type Progress = (done: number, total: number) => void;
