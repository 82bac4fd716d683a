/**
 * The database drivers that come with the command. A bundler can see these imports, so the
 * executable contains the drivers and does not look for them in the working directory.
 */
export const drivers = {
  pg: async (): Promise<unknown> => (await import('pg')).default,
  mysql2: async (): Promise<unknown> => (await import('mysql2')).default,
  mongodb: (): Promise<unknown> => import('mongodb'),
}
