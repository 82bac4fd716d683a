/** Next.js gives this tag to all pages and data. `revalidatePath('/', 'layout')` revalidates it. */
export const EVERYTHING = '_N_T_/layout'
