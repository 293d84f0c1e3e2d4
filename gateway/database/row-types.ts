/** The interface of a store's rows, whether they are in a folder or in a database. */

export interface Row {
  /** As in the folder: `key.json`, `STORE/check` or `STORE/files/XX/NAME`. */
  readonly path: string
  readonly bytes: Uint8Array
}

export interface Rows {
  get(path: string): Promise<Uint8Array | undefined>
  /** Without the stores in `leftOut`. Each row is whole; a database gives all as of one moment. */
  list(leftOut?: Pick<Set<string>, 'has'>): AsyncGenerator<Row>
  close(): Promise<void>
}
