package org.hatask.annotations;

import org.springframework.data.repository.CrudRepository;

interface Purchases extends CrudRepository<Purchase, String> {}
