// What the kernel knows about a process: CPU time and memory, from /proc (proc(5)). Linux only.
// Invariant: unless noted, figures cover all threads, including those that have exited.

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

const ticksPerSecond = Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }));

/** User and system CPU time so far, in ms; the kernel counts in steps of 10 ms. */
export function cpuMsOf(pid: number): number {
  return cpuTicksIn(readFileSync(`/proc/${pid}/stat`, 'latin1')) * (1000 / ticksPerSecond);
}

/** The same for the children of this process that have exited. */
export function childrenCpuMs(): number {
  return (
    cpuTicksIn(readFileSync('/proc/self/stat', 'latin1'), 'children') * (1000 / ticksPerSecond)
  );
}

/** Exact CPU time and voluntary context switches of these processes, without exited threads. */
export function threadUsageOf(pids: readonly number[]): { cpuMs: number; wakeUps: number } {
  const usage = { cpuMs: 0, wakeUps: 0 };
  for (const pid of pids) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const read = (file: string) => readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'latin1');
      usage.cpuMs += Number.parseInt(read('schedstat'), 10) / 1e6;
      usage.wakeUps += Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(read('status'))?.[1]);
    }
  }
  return usage;
}

/** User and system time in a /proc/PID/stat line, in clock ticks. */
export function cpuTicksIn(stat: string, of: 'self' | 'children' = 'self'): number {
  // The command name is in parentheses and may contain anything, even spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [user, system] = fields.slice(of === 'self' ? 11 : 13);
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
  return bytesIn(readFileSync(`/proc/${pid}/status`, 'latin1'), 'VmRSS');
}

/** Peak resident memory since the last reset, in bytes. */
export function peakResidentBytesOf(pid: number): number {
  return bytesIn(readFileSync(`/proc/${pid}/status`, 'latin1'), 'VmHWM');
}

/** Resets the peak to the current resident size. */
export function resetPeakResident(pid: number): void {
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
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
