/** The SDK's names for purposes and for types of record. */
export { PURPOSE_WORDS, typeNoun } from 'stele/portal'
