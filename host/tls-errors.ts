/** Codes of certificates and status tokens. Code → what it means; what to do next. */
export const TLS_ERRORS = {
  TLS_INVALID:
    'A certificate or key cannot be used. Correct the file that the details name. A running process keeps its old certificate until a reload succeeds.',
  TOKEN_INVALID:
    'The status token file must be readable and hold one line of 32 to 512 letters, digits or `-._~+/=`. Make one with `openssl rand -hex 32`.',
} as const
