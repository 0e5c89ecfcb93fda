package export

// PositionPath exposes positionPath to tests.
func (c *Copier) PositionPath() string { return c.positionPath() }

// LoadPosition exposes loadPosition to tests.
func (c *Copier) LoadPosition() (uint64, error) { return c.loadPosition() }
