/** The same words in Spanish: the build translates all that a file `*.es.ts` imports. */
export * from './words.ts'
