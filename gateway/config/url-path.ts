/** A pattern for the optional path of `fhir.url`. No segment needs escaping or starts with a dot. */
export const URL_PATH = '(/[A-Za-z0-9_-][A-Za-z0-9._~-]*)*'
