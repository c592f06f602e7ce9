import { DatabaseSync, enhance } from '@photostructure/sqlite'

/** A SQLite file opened without using any Quorate code. */
export type SqliteFile = ReturnType<typeof openFile>

export const openFile = (path: string) => enhance(new DatabaseSync(path))
