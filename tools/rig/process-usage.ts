// What the kernel knows about a process: CPU time and memory, from /proc (proc(5)). Linux only.
// Invariant: unless noted, figures cover all threads and child processes, such as a node's search
// process, including those that have exited.

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { errorCode } from '../../core/lib/errors.ts';

const ticksPerSecond = Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }));

/** User and system CPU time so far, in ms; the kernel counts in steps of 10 ms. */
export function cpuMsOf(pid: number): number {
  const ticksOf = (id: number): number => {
    const stat = readProc(id, 'stat');
    return cpuTicksIn(stat) + cpuTicksIn(stat, 'children');
  };
  return (sum(mapChildren(pid, ticksOf)) + ticksOf(pid)) * (1000 / ticksPerSecond);
}

/** The same for the children of this process that have exited. */
export function childrenCpuMs(): number {
  return (
    cpuTicksIn(readFileSync('/proc/self/stat', 'latin1'), 'children') * (1000 / ticksPerSecond)
  );
}

/** Exact CPU time of the threads that are still running, in ms. */
export function threadCpuMsOf(processes: readonly { readonly pid: number }[]): number {
  const nsOf = (pid: number): number => {
    const read = (thread: string): string => readProc(pid, `task/${thread}/schedstat`);
    return sum(readdirSync(`/proc/${pid}/task`).map((thread) => Number.parseInt(read(thread), 10)));
  };
  return sum(processes.flatMap(({ pid }) => [nsOf(pid), ...mapChildren(pid, nsOf)])) / 1e6;
}

/** User and system time in a /proc/PID/stat line, in clock ticks. */
export function cpuTicksIn(stat: string, of: 'self' | 'children' = 'self'): number {
  const [user, system] = fieldsIn(stat).slice(of === 'self' ? 11 : 13);
  const ticks = Number(user) + Number(system);
  if (!Number.isInteger(ticks)) throw new Error(`unreadable process statistics: ${stat}`);
  return ticks;
}

/** CPU time of everything on this machine so far, in ms, all cores together. */
export function machineCpuMs(): number {
  return busyTicksIn(readFileSync('/proc/stat', 'latin1')) * (1000 / ticksPerSecond);
}

/** The time in /proc/stat that is neither idle nor I/O wait, in clock ticks. */
export function busyTicksIn(stat: string): number {
  // user nice system idle iowait irq softirq steal; guest time is part of user.
  const counts = /^cpu +(.*)$/m.exec(stat)?.[1]?.split(' ').slice(0, 8).map(Number);
  if (counts?.length !== 8) throw new Error('unreadable /proc/stat');
  return counts.reduce((sum, ticks) => sum + ticks, 0) - counts[3]! - counts[4]!;
}

/** Resident memory now, in bytes. */
export function residentBytesOf(pid: number): number {
  return memoryOf(pid, 'VmRSS');
}

/** Peak resident memory since the last reset, in bytes: the sum of the running processes' peaks. */
export function peakResidentBytesOf(pid: number): number {
  return memoryOf(pid, 'VmHWM');
}

/** As `peakResidentBytesOf`, but 0 for a process that has just exited. */
export function peakUnlessExited(pid: number): number {
  try {
    return peakResidentBytesOf(pid);
  } catch {
    return 0;
  }
}

/** Resets the peak to the current resident size. */
export function resetPeakResident(pid: number): void {
  const reset = (id: number): void => writeFileSync(`/proc/${id}/clear_refs`, '5');
  reset(pid);
  mapChildren(pid, reset);
}

/** One line of a /proc/PID/status, in bytes. */
export function bytesIn(status: string, name: string): number {
  const kibibytes = new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1];
  if (kibibytes === undefined) throw new Error(`no ${name} in the process status`);
  return Number(kibibytes) * 1024;
}

/** CPU time of this process, in ms. */
export function ownCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** A child shares its mapped files, mostly Node.js itself, with its parent, so they count once. */
function memoryOf(pid: number, name: 'VmRSS' | 'VmHWM'): number {
  const ofChildren = mapChildren(pid, (child) => {
    const status = readProc(child, 'status');
    // A zombie has no memory.
    return status.includes(name) ? bytesIn(status, name) - bytesIn(status, 'RssFile') : 0;
  });
  return bytesIn(readProc(pid, 'status'), name) + sum(ofChildren);
}

/** Skips a process that exits meanwhile. Not every kernel has /proc/PID/task/TID/children. */
function mapChildren<T>(parent: number, visit: (pid: number) => T): readonly T[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    try {
      return Number(fieldsIn(readProc(pid, 'stat'))[1]) === parent ? [visit(pid)] : [];
    } catch (error) {
      if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ESRCH') return [];
      throw error;
    }
  });
}

/** The fields after the command name, which may contain anything, even spaces and parentheses. */
function fieldsIn(stat: string): readonly string[] {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function readProc(pid: number, file: string): string {
  return readFileSync(`/proc/${pid}/${file}`, 'latin1');
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
