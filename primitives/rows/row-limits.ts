/** The size of one `visit_rows`. A write asks about its caller and its chart. */
export const ROW_LIMITS = { questions: 192, keysEach: 4 } as const
