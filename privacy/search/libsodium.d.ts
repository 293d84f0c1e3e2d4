/** The package has no types. Its functions take addresses in `HEAPU8`, and return 0 on success. */
declare module 'libsodium-sumo' {
  type Operation = (result: number, first: number, second: number) => number

  export default function instantiate(options: { getRandomValue(): number }): Promise<{
    readonly HEAPU8: Uint8Array
    readonly _sodium_init: () => number
    readonly _malloc: (bytes: number) => number
    readonly _crypto_core_ristretto255_add: Operation
    readonly _crypto_core_ristretto255_from_hash: Operation
    readonly _crypto_scalarmult_ristretto255: Operation
    readonly _crypto_scalarmult_ristretto255_base: Operation
  }>
}
