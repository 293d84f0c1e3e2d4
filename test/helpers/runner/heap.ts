// A large heap from the start spares a short-lived process most of its garbage collections. Only
// processes with the same flags share the compile cache.
export const HEAP_FLAGS = ['--min-semi-space-size=16', '--initial-old-space-size=256']

/** With huge pages, a process has a third fewer page faults, which are slow in a virtual machine. */
export const MALLOC_SETTINGS = 'glibc.malloc.hugetlb=1'
