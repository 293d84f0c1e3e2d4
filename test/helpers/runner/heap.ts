// A large heap from the start spares a short-lived process most of its garbage collections. Only
// processes with the same flags share the compile cache.
export const HEAP_FLAGS = ['--min-semi-space-size=16', '--initial-old-space-size=256']

/**
 * For a process that runs test files. Most of its code is busy only briefly, so V8 waits longer than
 * usual before it optimizes a function.
 */
export const TEST_FILE_FLAGS = [
  ...HEAP_FLAGS,
  '--invocation-count-for-maglev=1500',
  '--invocation-count-for-turbofan=30000',
  '--wasm-tiering-budget=100000000',
  '--no-flush-bytecode',
  '--no-parallel-scavenge',
]

/** With huge pages, a process has a third fewer page faults, which are slow in a virtual machine. */
export const MALLOC_SETTINGS = 'glibc.malloc.hugetlb=1'
