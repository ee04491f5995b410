import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: {
      // A forgotten declaration would silently use these properties of the window.
      'no-restricted-globals': ['error', 'close', 'event', 'length', 'name', 'open', 'parent', 'status', 'top'],
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
];
