// Adds a module to those that the `stele` processes of a test preload.
import '../home.ts'

/** Applies to the processes that start from now on. Returns the function that ends this. */
export function preload(url) {
  const flag = ` --import=${url}`
  process.env['STELE_NODE_FLAGS'] += flag
  return () => {
    process.env['STELE_NODE_FLAGS'] = process.env['STELE_NODE_FLAGS'].replace(flag, '')
  }
}
