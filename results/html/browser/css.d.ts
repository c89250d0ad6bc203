/** Lets TypeScript accept imports of style sheets, which Vite puts into the page. */
declare module '*.css' {}
