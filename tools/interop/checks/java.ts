// Options for the Java programs, which are compiled from source and run for a moment.

/** Without the optimizing compiler and the concurrent collector, they need less CPU time. */
export const JAVA_OPTIONS = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'] as const;
