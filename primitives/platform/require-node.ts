// Refuses a Node that is too old. Each entry of the SDK imports this first, because on such a Node
// a native library may crash while it loads. In a browser it does nothing.
const version: string | undefined = Reflect.get(globalThis, 'process')?.versions?.node

if (version !== undefined && Number.parseInt(version) < 26)
  throw new Error(`stele: install Node.js 26 or later from https://nodejs.org; this is v${version}`)
