CREATE TABLE IF NOT EXISTS ha_fence (
    name   VARCHAR(100) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL PRIMARY KEY,
    epoch  BIGINT       NOT NULL,
    passes BIGINT       NOT NULL,
    holder BIGINT
) ENGINE = InnoDB;
