// jest.config.js loads this in place of a package that no test uses.
