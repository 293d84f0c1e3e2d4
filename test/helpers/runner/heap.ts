// A large heap from the start spares a short-lived process most of its garbage collections. Only
// processes with the same flags share the compile cache.
export const HEAP_FLAGS = ['--min-semi-space-size=16', '--initial-old-space-size=256']
